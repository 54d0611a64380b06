package io.mailraft.http.connection;

import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;

/** Closes connections without the handlers of HTTP and TLS, which wait until the client reads. */
public final class Disconnect {
  private Disconnect() {}

  /** Closes a connection in the next task of its event loop. */
  public static void soon(Channel channel) {
    channel.eventLoop().execute(() -> channel.unsafe().close(channel.unsafe().voidPromise()));
  }

  /** Closes the connection of a request in the next task of its event loop. */
  static void soon(ServiceRequestContext context) {
    Channel channel = context.log().ensureAvailable(RequestLogProperty.SESSION).channel();
    if (channel != null) {
      soon(channel);
    }
  }
}
