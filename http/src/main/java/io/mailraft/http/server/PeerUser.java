package io.mailraft.http.server;

import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.api.SocketOwner;
import io.netty.channel.Channel;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** User of this machine at the other end of an HTTP connection. */
final class PeerUser {
  private static final Logger LOG = LoggerFactory.getLogger(PeerUser.class);

  private static final int ROOT = 0;

  /** Result for a connection. A lookup reads the kernel's table of all connections. */
  private static final AttributeKey<Boolean> PRIVILEGED =
      AttributeKey.valueOf(PeerUser.class, "PRIVILEGED");

  private PeerUser() {}

  /**
   * Returns whether the user is root or the user of this node, who can also read its files. Returns
   * false if the user is not known. Must not run on an event loop.
   */
  static boolean isPrivileged(ServiceRequestContext context) {
    Channel channel = context.log().ensureAvailable(RequestLogProperty.SESSION).channel();
    if (channel == null) {
      return false;
    }
    Attribute<Boolean> privileged = channel.attr(PRIVILEGED);
    if (privileged.get() == null) {
      try {
        Optional<Integer> user = SocketOwner.of(context.localAddress(), context.remoteAddress());
        privileged.set(
            user.isPresent() && (user.get() == ROOT || user.get() == SocketOwner.self()));
      } catch (IOException | UncheckedIOException e) {
        LOG.warn("cannot find the user of a local HTTP client: {}", e.toString());
        return false;
      }
    }
    return privileged.get();
  }
}
