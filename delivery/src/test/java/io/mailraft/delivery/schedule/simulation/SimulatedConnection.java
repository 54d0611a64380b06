package io.mailraft.delivery.schedule.simulation;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.ConnectionAttempt.Failure;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.delivery.smtp.Recipient;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** An attempt to connect to a simulated host, and the connection that follows. */
final class SimulatedConnection implements Connector.Attempt, HostConnection {
  private static final Duration ROUND_TRIP = Duration.ofMillis(50);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(5);
  private static final SmtpReply SILENCE = SmtpReply.of(451, "4.4.2", "Host has not answered");

  final SimulatedHost host;
  final String source;
  private final Simulation simulation;
  private final ConnectionAttempt.Listener listener;
  private final boolean hasAlternative;
  private ConnectionAttempt.Progress progress;
  private Optional<Exchange<?>> exchange = Optional.empty();
  private Runnable onClosed = () -> {};
  private boolean reached;
  private boolean connected;
  private boolean idle;
  private boolean over;

  /** Number of the present step. A timer of an earlier step does nothing. */
  private int step;

  SimulatedConnection(
      Simulation simulation,
      SimulatedHost host,
      String source,
      boolean hasAlternative,
      ConnectionAttempt.Listener listener) {
    this.simulation = simulation;
    this.host = host;
    this.source = source;
    this.listener = listener;
    this.hasAlternative = hasAlternative;
    this.progress = new ConnectionAttempt.Progress(host.name, false, simulation.now());
    next(Duration.ZERO, this::connect);
  }

  /** Schedules the next step, instead of the one that was scheduled. */
  private void next(Duration delay, Runnable action) {
    int own = ++step;
    simulation.timers.schedule(
        delay.toNanos(),
        () -> {
          if (own == step) {
            action.run();
          }
        });
  }

  private void connect() {
    host.attempts++;
    if (host.kind == Kind.NO_ADDRESS) {
      fail(Failure.NO_HOST, SmtpReply.of(550, "5.4.4", "No address"));
    } else if (host.kind == Kind.IPV4_ONLY && source.contains(":")) {
      fail(Failure.ADDRESS_FAMILY, SmtpReply.of(451, "4.4.4", "No address of the family"));
    } else if (!listener.useHost(host.name, host.address)) {
      fail(Failure.LIMITED, SmtpReply.of(451, "4.4.5", "The connection limit is reached"));
    } else if (host.kind == Kind.DEAD) {
      host.hasFailed = true;
      next(
          Duration.ofSeconds(2),
          () -> {
            listener.onDelayed();
            next(
                CONNECT_TIMEOUT,
                () -> fail(Failure.UNREACHABLE, SmtpReply.of(451, "4.4.1", "No connection")));
          });
    } else {
      reached = true;
      host.opened++;
      simulation.invariants.onReached(this);
      progress = new ConnectionAttempt.Progress(host.name, true, simulation.now());
      if (host.kind == Kind.MUTE) {
        next(REPLY_TIMEOUT, () -> fail(Failure.UNREACHABLE, SILENCE));
      } else {
        next(simulation.jitter(host.kind.greeting), this::greet);
      }
    }
  }

  private void greet() {
    if (host.kind == Kind.LIMITING
        && host.connections.stream().filter(one -> one.connected).count()
            >= SimulatedHost.TOLERATED) {
      SmtpReply reply = SmtpReply.of(421, "4.7.0", "Too many connections");
      boolean hasOthers = listener.lowerLimit();
      listener.onRefused(reply, host.name, false);
      fail(hasOthers ? Failure.UNANSWERED : Failure.UNREACHABLE, reply);
    } else {
      connected = true;
      listener.onConnected(this);
    }
  }

  private void fail(Failure failure, SmtpReply reply) {
    step++;
    over = true;
    simulation.onClosed(this);
    listener.onFailed(failure, reply, host.name);
  }

  /** Returns whether the host has seen the connection. */
  boolean isReached() {
    return reached;
  }

  boolean isIdle() {
    return idle && !over;
  }

  /** Returns whether the host has not answered the final dot for seconds. */
  boolean isStalled() {
    return exchange
        .filter(one -> one.awaitsDotReply() && one.silentNanos(simulation.now()) >= 10e9)
        .isPresent();
  }

  @Override
  public ConnectionAttempt.Progress progress() {
    return progress;
  }

  @Override
  public Optional<String> connectedFrom() {
    return Optional.of(source).filter(_ -> reached);
  }

  @Override
  public void giveWay() {
    endAttempt(Failure.ABANDONED, Duration.ZERO);
  }

  @Override
  public void endIfSilent() {
    endAttempt(Failure.UNREACHABLE, ConnectionAttempt.HANDSHAKE_PATIENCE);
  }

  private void endAttempt(Failure failure, Duration patience) {
    execute(() -> {
      if (!connected && !over && simulation.now() - progress.sinceNanos() >= patience.toNanos()) {
        fail(failure, SILENCE);
      }
    });
  }

  @Override
  public void endIfAddressHasLeft() {
    // Addresses stay.
  }

  @Override
  public InetSocketAddress remote() {
    return new InetSocketAddress(host.address, 25);
  }

  @Override
  public String localAddress() {
    return source;
  }

  @Override
  public AttemptRoute route() {
    return new AttemptRoute(source, host.name, true, Optional.empty());
  }

  @Override
  public boolean encrypted() {
    return true;
  }

  @Override
  public Optional<SmtpReply> tlsFailure() {
    return Optional.empty();
  }

  @Override
  public boolean missesTls() {
    return false;
  }

  @Override
  public boolean hasAlternative() {
    return hasAlternative;
  }

  @Override
  public boolean hasOtherFamily() {
    return false;
  }

  @Override
  public boolean hasLostAddress() {
    return false;
  }

  @Override
  public boolean over() {
    return over;
  }

  @Override
  public Optional<SmtpReply> unfit(Claim claim) {
    return Optional.empty();
  }

  @Override
  public void avoidHost(String site) {
    // The order of hosts is fixed.
  }

  @Override
  public void requireTls() {
    throw new AssertionError("all connections have TLS");
  }

  @Override
  public void execute(Runnable task) {
    simulation.timers.schedule(0, task);
  }

  @Override
  public void whenClosed(Runnable task) {
    onClosed = task;
  }

  @Override
  public void idle(Duration timeout, BooleanSupplier staysOpen) {
    idle = true;
    next(
        timeout,
        () -> {
          if (staysOpen.getAsBoolean()) {
            idle(timeout, staysOpen);
          } else {
            leave();
          }
        });
  }

  @Override
  public void leave() {
    close(ROUND_TRIP);
  }

  @Override
  public void lose(SmtpReply reason, boolean silent) {
    if (!over) {
      close(Duration.ZERO);
      exchange.ifPresent(one -> one.onLost(reason, silent));
    }
  }

  private void close(Duration delay) {
    if (!over) {
      over = true;
      next(
          delay,
          () -> {
            simulation.onClosed(this);
            onClosed.run();
          });
    }
  }

  <R extends Recipient> Transaction<R> transaction(
      SmtpTransaction.Listener<R> results, List<R> recipients) {
    Exchange<R> created = new Exchange<>(results, recipients);
    exchange = Optional.of(created);
    idle = false;
    recipients.forEach(recipient -> simulation.invariants.onSent(this, recipient.claim()));
    return created;
  }

  /** A transaction. Half of its time passes before the reply to MAIL. */
  private final class Exchange<R extends Recipient> implements Transaction<R> {
    private final SmtpTransaction.Listener<R> results;
    private final List<R> recipients;
    private long sinceNanos = simulation.now();
    private boolean atDot;

    private Exchange(SmtpTransaction.Listener<R> results, List<R> recipients) {
      this.results = results;
      this.recipients = recipients;
    }

    private Claim first() {
      return recipients.getFirst().claim();
    }

    @Override
    public void start() {
      Duration half = simulation.jitter(host.kind.transaction).dividedBy(2);
      next(
          half,
          () -> {
            sinceNanos = simulation.now();
            results.onMailAnswered(first().message().sender(), Optional.empty());
            atDot = host.kind != Kind.STALLS_AT_RCPT;
            if (host.kind == Kind.STALLS_AT_RCPT || host.kind == Kind.STALLS_AT_DOT) {
              next(REPLY_TIMEOUT, () -> lose(SILENCE, true));
            } else {
              next(half, this::end);
            }
          });
    }

    private Optional<SmtpReply> refusal() {
      return switch (host.kind) {
        case GREYLISTING ->
            Optional.of(SmtpReply.of(450, "4.2.0", "Greylisted for 300 seconds"))
                .filter(_ -> first().attempts() == 0);
        case BLOCKLISTING ->
            Optional.of(SmtpReply.of(554, "5.7.1", "Client host blocked using zen.spamhaus.org"))
                .filter(_ -> source.startsWith("10.0.0."));
        case DEFERRING -> Optional.of(SmtpReply.of(451, "4.3.0", "Later"));
        default -> Optional.empty();
      };
    }

    private void end() {
      exchange = Optional.empty();
      Optional<SmtpReply> refusal = refusal();
      boolean accepts = refusal.isEmpty();
      if (accepts) {
        host.delivered += recipients.size();
        results.onDelivered(recipients, SmtpReply.of(250, "2.0.0", "Ok"));
      } else {
        host.refused++;
        var context =
            new ReplyContext(
                ReplyContext.Stage.RCPT,
                List.of(first().recipient()),
                List.of(),
                List.of(),
                List.of());
        results.onRefused(recipients, refusal.get().in(context));
      }
      results.onEnd(accepts, false);
    }

    private void onLost(SmtpReply reason, boolean silent) {
      if (silent) {
        results.onTimeout();
      }
      if (atDot) {
        results.onDeferred(recipients, SmtpReply.of(451, "4.4.2", "In doubt"));
      } else {
        results.onLost(recipients, reason);
      }
    }

    private boolean isPresent() {
      return !over && exchange.filter(this::equals).isPresent();
    }

    @Override
    public boolean isFor(String messageId, int seq) {
      return first().messageId().equals(messageId);
    }

    @Override
    public Optional<ClaimProgress> phase(String messageId, int seq) {
      return Optional.empty();
    }

    @Override
    public boolean awaitsFirstReplyFor(Predicate<R> condition) {
      return false; // Each host answers MAIL.
    }

    @Override
    public void giveWay(SmtpReply reason) {
      throw new AssertionError("the host has answered");
    }

    @Override
    public boolean awaitsDotReply() {
      return atDot;
    }

    @Override
    public long silentNanos(long nowNanos) {
      return nowNanos - sinceNanos;
    }

    @Override
    public void endIfSilent(Duration silenceMax) {
      if (isPresent() && !atDot && silentNanos(simulation.now()) >= silenceMax.toNanos()) {
        lose(SILENCE, true);
      }
    }

    @Override
    public void stop(SmtpReply reason) {
      if (isPresent()) {
        lose(reason, false);
      }
    }
  }
}
