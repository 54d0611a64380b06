package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.mail.socket.TcpKeepAlive;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listening socket with connection limits. Passes accepted connections to SubEthaSMTP, and refuses
 * others with a one-line reply. A refusal needs no session and no thread, and does not block,
 * because the reply fits into the send buffer of the new socket.
 */
final class AdmittingServerSocket extends ServerSocket {
  private static final Logger LOG = LoggerFactory.getLogger(AdmittingServerSocket.class);

  /** A session that has been idle for less time is not closed to make room for another one. */
  private static final Duration IDLE_MIN = Duration.ofSeconds(1);

  /** Holds the replies to 10,000 recipients. Linux would keep 4 MiB that a client does not read. */
  private static final int SEND_BUFFER_BYTES = 192 << 10;

  private final ListenerContext context;
  private final ConnectionLimiter limiter;
  private final Set<ClientSocket> sockets;
  private volatile boolean stopping;

  AdmittingServerSocket(
      ListenerContext context, ConnectionLimiter limiter, Set<ClientSocket> sockets)
      throws IOException {
    this.context = context;
    this.limiter = limiter;
    this.sockets = sockets;
  }

  /** Stops also sessions that are accepted while the listener stops. */
  void stop() {
    stopping = true;
  }

  @Override
  public Socket accept() throws IOException {
    while (true) {
      ClientSocket socket = new ClientSocket();
      implAccept(socket);
      InetAddress client = socket.getInetAddress();
      try {
        ConnectionLimiter.Connection connection = limiter.connection(client);
        Optional<Refusal> refusal = connection.enter();
        if (refusal.equals(Optional.of(Refusal.TOO_MANY_CONNECTIONS)) && closeLongestIdle()) {
          refusal = connection.enter();
        }
        if (refusal.isEmpty()) {
          admit(socket, connection);
          return socket;
        }
        Reply reply = context.refuse(client, refusal.get());
        if (context.config().implicitTls()) {
          socket.close(); // The client expects a TLS handshake, not a line of text.
        } else {
          socket.refuse(reply);
        }
      } catch (IOException | RuntimeException e) {
        // A disconnected client or an internal error must not end the listener.
        LOG.debug("connection setup failed client={}", client.getHostAddress(), e);
        socket.close();
      }
    }
  }

  /**
   * Closes the session that has waited longest for a command, so that idle clients cannot use up
   * the connection limit.
   *
   * @return whether a session was closed
   */
  private boolean closeLongestIdle() {
    long latestDeadline =
        System.nanoTime() + context.config().commandTimeout().toNanos() - IDLE_MIN.toNanos();
    Optional<ClientSocket> longest = Optional.empty();
    for (ClientSocket socket : sockets) {
      OptionalLong deadline = socket.smtpSession().channel().idleDeadline();
      if (deadline.isPresent() && deadline.getAsLong() - latestDeadline < 0) {
        latestDeadline = deadline.getAsLong();
        longest = Optional.of(socket);
      }
    }
    if (longest.isEmpty() || !longest.get().smtpSession().channel().closeIfIdle()) {
      return false;
    }
    if (context.refusalLines().admit()) {
      LOG.info(
          "closed an idle connection to accept another client={}",
          longest.get().smtpSession().client().getHostAddress());
    }
    return true;
  }

  private void admit(ClientSocket socket, ConnectionLimiter.Connection connection)
      throws IOException {
    socket.onClose(() -> {
      sockets.remove(socket);
      connection.leave();
      context.events().sessionClosed();
    });
    context.events().sessionOpened();
    socket.begin(context, connection);
    socket.setTcpNoDelay(true);
    TcpKeepAlive.enable(socket);
    socket.setSendBufferSize(SEND_BUFFER_BYTES);
    sockets.add(socket);
    if (stopping) {
      socket.smtpSession().channel().stop();
    }
  }
}
