package io.mailraft.ingress.smtp;

import com.google.common.collect.Comparators;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.BindErrors;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.auth.ClientConnection;
import io.mailraft.security.auth.ListenerSecurity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.subethamail.smtp.internal.server.CommandHandler;
import org.subethamail.smtp.server.SMTPServer;
import org.subethamail.smtp.server.Session;
import org.subethamail.smtp.server.SessionHandler;

/** SMTP listener. Receives mail and submits it to the queue. */
public final class SmtpListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SmtpListener.class);
  private static final Duration FINAL_REPLIES_MAX = Duration.ofMillis(500);
  private static final int BACKLOG = 1024;

  /**
   * Sessions that SubEthaSMTP is still ending after their connections were removed from our count.
   * Its own limit must be higher by this number and never apply, because it replies without an
   * enhanced status code.
   */
  private static final int ENDING_SESSIONS_MAX = 1000;

  private final ListenerContext context;
  private final int connectionsMax;
  private final ConnectionLimiter limiter;
  private final Set<ClientSocket> sockets = ConcurrentHashMap.newKeySet();
  private final ReadDeadlines deadlines;
  private Optional<SMTPServer> server = Optional.empty();
  private Optional<AdmittingServerSocket> listening = Optional.empty();

  /**
   * Creates a listener. The address is bound by {@link #start}.
   *
   * @param config settings
   * @param domains returns the domain of a recipient
   * @param events receives events for metrics
   * @param security authentication and certificate
   * @param connectionsMax connection limit of this listener by the size of the heap
   */
  public SmtpListener(
      SmtpConfig config,
      SubmissionPath path,
      RecipientDomains domains,
      SmtpEvents events,
      ListenerSecurity security,
      int connectionsMax) {
    SubmissionContext submissionContext =
        new SubmissionContext(
            config.name(),
            config.limits(),
            config.hideClientAddress(),
            config.scheduleByDate(),
            path);
    this.context =
        new ListenerContext(
            config, submissionContext, domains, events, security, new RefusalLines(config.name()));
    this.connectionsMax = Math.min(config.maxConnections(), connectionsMax);
    this.limiter = new ConnectionLimiter(config, this.connectionsMax);
    Duration shortestTimeout = Comparators.min(config.commandTimeout(), config.dataTimeout());
    this.deadlines = new ReadDeadlines(sockets, shortestTimeout);
  }

  /**
   * Binds the address. Clients can connect when the method returns. Called once.
   *
   * @param tasks runs the check of timeouts; must not be stopped before this listener is closed
   * @throws IOException if the address cannot be bound
   */
  public synchronized void start(PeriodicTasks tasks) throws IOException {
    if (server.isPresent()) {
      throw new IllegalStateException("listener already started");
    }
    InetSocketAddress address = context.config().listen().toSocketAddress();
    InetAddress host = address.getAddress();
    if (host == null) {
      throw new IOException("cannot listen on " + context.config().listen() + ": unknown host");
    }
    AdmittingServerSocket socket = new AdmittingServerSocket(context, limiter, sockets);
    SMTPServer starting =
        SMTPServer.port(address.getPort())
            .bindAddress(host)
            .hostName(context.config().hostname())
            .softwareName("Mailraft")
            .backlog(BACKLOG)
            // ReadDeadlines enforces timeouts: a timeout per read does not stop slow-drip clients.
            .connectionTimeoutMs(0)
            .maxConnections(connectionsMax + ENDING_SESSIONS_MAX)
            .serverThreadName("smtp-accept-" + context.config().name())
            .executorService(new SessionThreads())
            .serverSocketFactory(() -> socket)
            .sessionHandler(new SessionLifecycle())
            .build();
    addCommands(starting.getCommandHandler());
    try {
      starting.start();
    } catch (RuntimeException e) {
      socket.close();
      starting.getExecutorService().shutdown();
      if (e.getCause() instanceof IOException) {
        throw BindErrors.describe(
            context.config().listen(),
            "the address of the SMTP listener " + context.config().name(),
            e.getCause());
      }
      throw e;
    }
    server = Optional.of(starting);
    listening = Optional.of(socket);
    deadlines.start(context.config().name(), tasks);
    LOG.info(
        "SMTP listener started name={} address={} maxConnections={}",
        context.config().name(),
        address(),
        connectionsMax);
    if (connectionsMax < context.config().maxConnections()
        && !context.config().isDefaultMaxConnections()) {
      LOG.warn(
          "SMTP connection limit reduced because the heap is too small; increase it with"
              + " MAILRAFT_JAVA_OPTS=-Xmx...: listener={} limit={} maxConnections={}",
          context.config().name(),
          connectionsMax,
          context.config().maxConnections());
    }
  }

  private void addCommands(CommandHandler commands) {
    commands.addCommand(HelloCommand.ehlo(context));
    commands.addCommand(HelloCommand.helo(context.config().hostname()));
    commands.addCommand(new StartTlsCommand());
    commands.addCommand(new AuthCommand());
    commands.addCommand(new XclientCommand());
    commands.addCommand(new MailCommand());
    commands.addCommand(new RcptCommand());
    commands.addCommand(new DataCommand());
    commands.addCommand(new BdatCommand());
    SimpleCommand.all().forEach(commands::addCommand);
  }

  /**
   * Returns the bound address. If the configured port is 0, the result has the port that the system
   * has chosen.
   *
   * @throws IllegalStateException before {@link #start}
   */
  public synchronized InetSocketAddress address() {
    return (InetSocketAddress)
        listening
            .orElseThrow(() -> new IllegalStateException("listener not started"))
            .getLocalSocketAddress();
  }

  /** Returns the open connections. */
  public Stream<ClientConnection> connections() {
    return sockets.stream()
        .map(ClientSocket::smtpSession)
        .map(session -> new ClientConnection(session.client(), session.channel()::closeNow));
  }

  /**
   * Applies a changed setting to new connections.
   *
   * @param key key of the listener, like {@code allow}
   * @return false if the setting needs a restart
   */
  public boolean change(String key, SmtpConfig changed) {
    return switch (key) {
      case "allow" -> {
        SmtpConfig running = context.config();
        // The new settings may require accounts instead, which takes effect only after a restart.
        boolean isRestricted =
            !changed.allow().isEmpty() || running.isLocal() || running.auth().required();
        if (isRestricted) {
          limiter.changeAllow(changed.allow());
        }
        yield isRestricted;
      }
      case "maxConnectionsPerAddress" -> {
        limiter.changeConnectionsPerAddress(changed.maxConnectionsPerAddress());
        yield true;
      }
      default -> false;
    };
  }

  /**
   * Refuses new sessions with 421, ends idle sessions with 421, and waits until the other sessions
   * have finished their transactions.
   *
   * @param grace timeout of the wait
   * @return whether every session has ended
   * @throws InterruptedException if the wait was interrupted
   */
  public boolean stopAccepting(Duration grace) throws InterruptedException {
    limiter.stop();
    // Order matters: a socket that is accepted at the same time is either already in the set, or
    // its thread reads the new value of the flag.
    listening().ifPresent(AdmittingServerSocket::stop);
    for (ClientSocket socket : sockets) {
      socket.smtpSession().channel().stop();
    }
    return limiter.awaitNone(System.nanoTime() + grace.toNanos());
  }

  private synchronized Optional<AdmittingServerSocket> listening() {
    return listening;
  }

  /**
   * Ends all sessions and releases the address. A client whose message is being committed gets no
   * reply and will send the message again (RFC 1047).
   */
  @Override
  public synchronized void close() {
    if (server.isEmpty()) {
      return;
    }
    SMTPServer running = server.get();
    try {
      stopAccepting(Duration.ZERO);
      for (ClientSocket socket : sockets) {
        socket.smtpSession().channel().stopNow();
      }
      limiter.awaitNone(System.nanoTime() + FINAL_REPLIES_MAX.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // Must precede the stop of SubEthaSMTP, which closes streams and would wait for a session that
    // is blocked in a write.
    for (ClientSocket socket : sockets) {
      socket.smtpSession().channel().closeNow();
    }
    running.stop();
    server = Optional.empty();
    LOG.info("SMTP listener stopped name={}", context.config().name());
  }

  /**
   * Prepares new sessions, reads their PROXY headers, and ends the transaction of a session that
   * ends.
   */
  private static final class SessionLifecycle implements SessionHandler {
    /**
     * Replaces the session's streams by new ones. SubEthaSMTP created them on its accept thread,
     * where the JDK allocates 24 KiB of buffers; on a virtual thread, as here, it allocates 1 KiB.
     */
    @Override
    public SessionAcceptance accept(Session session) {
      try {
        session.setSocket(session.getSocket());
      } catch (IOException e) {
        LOG.debug("client disconnected before its session began", e);
        return SessionAcceptance.failure(421, "4.4.2 Connection lost");
      }
      // If the client is refused, its session has already ended with a reply.
      SmtpSession smtpSession = ((ClientSocket) session.getSocket()).smtpSession();
      return smtpSession.identifyClient() && smtpSession.passesHooks()
          ? SessionAcceptance.success()
          : SessionAcceptance.failure(421, "4.7.0 Connection refused");
    }

    @Override
    public void onSessionEnd(Session session) {
      ((ClientSocket) session.getSocket()).smtpSession().release();
    }
  }
}
