package io.mailraft.mail.socket;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketOption;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/**
 * TCP keepalive for connections through a firewall that forgets them after 30 s without a packet.
 * By default, Linux sends the first probe after two hours.
 */
public final class TcpKeepAlive {
  private static final int IDLE_SECONDS = 10;
  private static final int RETRY_SECONDS = 5;

  /**
   * The maximum of Linux, which lasts more than ten minutes. With fewer probes, a short outage of
   * the network would end the wait for the reply to the final dot, and cause a duplicate.
   */
  private static final int PROBES_MAX = 127;

  /** Options that a socket needs in addition to {@code SO_KEEPALIVE}. */
  public static final Map<SocketOption<Integer>, Integer> OPTIONS =
      Map.of(
          ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS,
          ExtendedSocketOptions.TCP_KEEPINTERVAL, RETRY_SECONDS,
          ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES_MAX);

  private TcpKeepAlive() {}

  /** Sets {@code SO_KEEPALIVE} and the {@link #OPTIONS}. */
  public static void enable(Socket socket) throws IOException {
    socket.setKeepAlive(true);
    for (Map.Entry<SocketOption<Integer>, Integer> option : OPTIONS.entrySet()) {
      socket.setOption(option.getKey(), option.getValue());
    }
  }
}
