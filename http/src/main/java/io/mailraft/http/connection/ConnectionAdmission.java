package io.mailraft.http.connection;

import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.limit.LogThrottle;
import io.mailraft.runtime.memory.HeapShare;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admission of connections to the HTTP listener. Connections from addresses outside of the allow
 * list, and connections above the limit, are closed at once. A connection from a proxy does not
 * count for a client, because it carries requests of many clients.
 */
public final class ConnectionAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAdmission.class);

  /** Estimate. Most of what a client sends is in buffers outside of the heap. */
  private static final long BYTES_PER_CONNECTION = 32 << 10;

  private final HttpConfig config;
  private final KeyedPermits connections;
  private final LogThrottle warnings = new LogThrottle(Duration.ofSeconds(10));

  /** Admits as many connections as fit into a share. */
  public ConnectionAdmission(HttpConfig config, HeapShare share) {
    this.config = config;
    this.connections =
        new KeyedPermits(share.capacity(BYTES_PER_CONNECTION), share, BYTES_PER_CONNECTION);
  }

  /**
   * @param max limit of open connections
   */
  public ConnectionAdmission(HttpConfig config, int max) {
    this.config = config;
    this.connections = new KeyedPermits(max);
  }

  /**
   * Admits the connection of a new pipeline, or closes it if a limit or the allow list forbids it.
   */
  public void admit(ChannelPipeline pipeline) {
    Channel channel = pipeline.channel();
    if (!(channel.remoteAddress() instanceof InetSocketAddress remote)) {
      var _ = channel.close(); // The client has disconnected.
      return;
    }
    InetAddress address = remote.getAddress();
    boolean proxy = Cidr.anyContains(config.proxies(), address);
    if (!proxy && !config.allow().isEmpty() && !Cidr.anyContains(config.allow(), address)) {
      reject(channel, address, "address not in the allow list of " + config.listen());
      return;
    }
    String client = proxy ? "connection " + channel.id().asLongText() : ClientNetwork.of(address);
    connections
        .acquireOrDisplace(client, () -> Disconnect.soon(channel))
        .ifPresentOrElse(
            permit -> channel.closeFuture().addListener(_ -> permit.release()),
            () -> reject(channel, address, "limit of open connections reached"));
  }

  private void reject(Channel channel, InetAddress address, String reason) {
    if (warnings.admit()) {
      LOG.warn(
          "HTTP connection rejected address={} reason=\"{}\"", address.getHostAddress(), reason);
    }
    // Closes with a reset, without TIME_WAIT, because rejected clients may reconnect quickly.
    channel.config().setOption(ChannelOption.SO_LINGER, 0);
    var _ = channel.close();
  }
}
