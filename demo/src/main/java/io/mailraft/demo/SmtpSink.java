package io.mailraft.demo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** SMTP server for tests. A {@link SinkScript} can make it reject mail or violate the protocol. */
public final class SmtpSink implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SmtpSink.class);
  private static final int BACKLOG = 1024;

  /** Information that is stored about the content of a message. */
  public enum Keep {
    /** Complete content. */
    CONTENT,
    /** Size and SHA-256, for content of any size. */
    DIGEST,
    /** Size only. This needs the least CPU time. */
    COUNT
  }

  /**
   * Settings of a sink.
   *
   * @param listen address to listen on; port 0 selects a free port
   * @param onMessage called with each accepted message before the reply to the final dot
   * @param script selects the action at each stage
   * @param keep information that is stored about the content
   * @param tls if present, the sink offers STARTTLS with this context, see {@link TestCertificate}
   * @param implicitTls whether TLS begins with the connection instead
   * @param login if present, the sink accepts mail only after this login
   */
  public record Options(
      InetSocketAddress listen,
      Consumer<Received> onMessage,
      SinkScript script,
      Keep keep,
      Optional<SSLContext> tls,
      boolean implicitTls,
      Optional<Login> login) {

    /** Creates settings without STARTTLS that store the complete content. */
    public Options(InetSocketAddress listen, Consumer<Received> onMessage, SinkScript script) {
      this(listen, onMessage, script, Keep.CONTENT, Optional.empty(), false, Optional.empty());
    }

    /** Returns settings for normal behaviour on a free port of 127.0.0.1. */
    public static Options of(Consumer<Received> onMessage) {
      return new Options(loopback(0), onMessage, SinkScript.OBEDIENT);
    }

    /** Returns a copy with another address to listen on. */
    public Options withListen(InetSocketAddress other) {
      return new Options(other, onMessage, script, keep, tls, implicitTls, login);
    }

    /** Returns a copy with another script. */
    public Options withScript(SinkScript other) {
      return new Options(listen, onMessage, other, keep, tls, implicitTls, login);
    }

    /** Returns a copy that stores other information about the content. */
    public Options withKeep(Keep other) {
      return new Options(listen, onMessage, script, other, tls, implicitTls, login);
    }

    /** Returns a copy that offers STARTTLS. */
    public Options withTls(SSLContext context) {
      return new Options(listen, onMessage, script, keep, Optional.of(context), implicitTls, login);
    }

    /** Returns a copy that starts TLS with the connection. */
    public Options withImplicitTls(SSLContext context) {
      return new Options(listen, onMessage, script, keep, Optional.of(context), true, login);
    }

    /** Returns a copy that accepts mail only after a login. */
    public Options withLogin(Login only) {
      return new Options(listen, onMessage, script, keep, tls, implicitTls, Optional.of(only));
    }
  }

  /**
   * Login that a sink requires.
   *
   * @param mechanism the only mechanism that the sink offers: PLAIN or LOGIN
   */
  public record Login(String mechanism, String user, String password) {}

  /**
   * Accepted message.
   *
   * @param helo name in the EHLO or HELO command
   * @param mailFrom reverse path without brackets; empty for the null sender
   * @param mailParameters parameters of the MAIL command, unchanged
   * @param recipients accepted forward paths without brackets, in order
   * @param recipientParameters parameters of the RCPT command for each recipient, unchanged
   * @param content content without dot-stuffing; empty unless {@link Keep#CONTENT}
   * @param bytes size of the content in bytes
   * @param sha256 SHA-256 of the content in hex; empty unless {@link Keep#DIGEST}
   * @param peer address of the client
   * @param connection number of the connection, counted from 1
   * @param secure whether the connection used TLS
   */
  @SuppressWarnings("ArrayRecordComponent") // These records are never compared.
  public record Received(
      String helo,
      String mailFrom,
      String mailParameters,
      List<String> recipients,
      List<String> recipientParameters,
      byte[] content,
      long bytes,
      String sha256,
      InetSocketAddress peer,
      long connection,
      boolean secure) {}

  private final Options options;
  private final ServerSocket server;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong connections = new AtomicLong();
  private final AtomicLong messages = new AtomicLong();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final CountDownLatch acceptEnded = new CountDownLatch(1);

  private SmtpSink(Options options, ServerSocket server) {
    this.options = options;
    this.server = server;
  }

  /**
   * Starts a sink.
   *
   * @throws IOException if the address cannot be bound
   */
  public static SmtpSink start(Options options) throws IOException {
    ServerSocket server = new ServerSocket();
    try {
      server.setReuseAddress(true);
      server.bind(withPort(options.listen()), BACKLOG);
    } catch (IOException e) {
      server.close();
      throw e;
    }
    SmtpSink sink = new SmtpSink(options, server);
    Thread.ofVirtual().name("smtp-sink-" + sink.port()).start(sink::acceptConnections);
    return sink;
  }

  /**
   * Selects the port on further loopback addresses. There a sink is one of several MX hosts, which
   * all need the same port. A port that the kernel selects can belong to an outgoing connection on
   * the address of another host.
   */
  private static InetSocketAddress withPort(InetSocketAddress listen) throws IOException {
    boolean isFurtherHost = listen.getAddress().isLoopbackAddress() && !listen.equals(loopback(0));
    return isFurtherHost && listen.getPort() == 0
        ? new InetSocketAddress(listen.getAddress(), FreePorts.free(1).getFirst())
        : listen;
  }

  /** Returns the address 127.0.0.1 with this port. */
  public static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port);
  }

  /** Returns the port of the sink. */
  public int port() {
    return server.getLocalPort();
  }

  /** Returns the number of connections accepted so far. */
  public long connections() {
    return connections.get();
  }

  /** Returns the number of open connections whose client has not sent QUIT. */
  public int openConnections() {
    return open.size();
  }

  /** Returns the number of messages accepted so far. */
  public long messages() {
    return messages.get();
  }

  /** Stops listening and closes all connections. */
  @Override
  public void close() throws IOException {
    closed.countDown();
    server.close();
    try {
      // The kernel accepts connections until the accepting thread has returned from accept().
      acceptEnded.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    for (Socket socket : open) {
      socket.close();
    }
  }

  Options options() {
    return options;
  }

  CountDownLatch closed() {
    return closed;
  }

  void accepted(Received received) {
    options.onMessage().accept(received);
    messages.incrementAndGet();
  }

  private void acceptConnections() {
    try {
      while (true) {
        Socket socket = server.accept();
        open.add(socket);
        long number = connections.incrementAndGet();
        Thread.ofVirtual().name("smtp-sink-session-" + number).start(() -> serve(socket, number));
      }
    } catch (SocketException e) {
      LOG.debug("SMTP sink stopped", e);
    } catch (IOException e) {
      LOG.warn("SMTP sink cannot accept connections", e);
    } finally {
      acceptEnded.countDown();
    }
  }

  private void serve(Socket socket, long number) {
    try (socket) {
      socket.setTcpNoDelay(true);
      if (closed.getCount() > 0) {
        new SinkSession(this, socket, number, () -> open.remove(socket)).run();
      }
    } catch (IOException e) {
      LOG.debug("SMTP connection ended connection={}", number, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("SMTP sink script or callback failed connection={}", number, e);
    } finally {
      open.remove(socket);
    }
  }
}
