package io.mailraft.http.connection;

import io.mailraft.mail.socket.TcpKeepAlive;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.nio.NioChannelOption;
import java.net.SocketOption;
import java.util.Map;
import java.util.Objects;
import jdk.net.ExtendedSocketOptions;

/**
 * {@link TcpKeepAlive} for clients that wait long for a response. The ping interval of Armeria is
 * no substitute: it sends nothing with HTTP/1.
 */
final class KeepAliveProbes {
  private static final Map<SocketOption<Integer>, ChannelOption<Integer>> EPOLL_OPTIONS =
      Map.of(
          ExtendedSocketOptions.TCP_KEEPIDLE, epollOption("TCP_KEEPIDLE"),
          ExtendedSocketOptions.TCP_KEEPINTERVAL, epollOption("TCP_KEEPINTVL"),
          ExtendedSocketOptions.TCP_KEEPCOUNT, epollOption("TCP_KEEPCNT"));

  private KeepAliveProbes() {}

  /** Finds an option by its name, because Armeria brings the native transport only at run time. */
  private static ChannelOption<Integer> epollOption(String name) {
    return ChannelOption.valueOf("io.netty.channel.epoll.EpollChannelOption#" + name);
  }

  /** Enables the probes for a new connection. */
  static void enable(ChannelPipeline pipeline) {
    if (!pipeline.channel().isOpen()) {
      return;
    }
    ChannelConfig config = pipeline.channel().config();
    config.setOption(ChannelOption.SO_KEEPALIVE, true);
    TcpKeepAlive.OPTIONS.forEach((option, value) -> {
      if (!config.setOption(Objects.requireNonNull(EPOLL_OPTIONS.get(option)), value)) {
        // Armeria uses NIO if it cannot load the native transport.
        config.setOption(NioChannelOption.of(option), value);
      }
    });
  }
}
