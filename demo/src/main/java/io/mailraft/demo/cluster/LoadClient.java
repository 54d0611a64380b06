package io.mailraft.demo.cluster;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Client that submits messages over many SMTP sessions to several nodes. After a temporary
 * rejection or a connection error, the client submits the message again with the same unique id to
 * the next node, until the message is accepted or {@link Options#messageTimeMax} has passed. The
 * ledger records each reply.
 */
public final class LoadClient implements AutoCloseable {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

  /**
   * Settings of a load client.
   *
   * @param targets SMTP addresses by node name; the sessions are distributed over them
   * @param sessions number of concurrent sessions
   * @param messages total number of messages
   * @param seed seed of the messages
   * @param bodyBytesMax maximum size of a body
   * @param recipientsMax maximum number of recipients of a message
   * @param messageTimeMax time limit for each message
   * @param replyTimeout timeout for each reply; after it, the client closes the connection
   * @param tls context for STARTTLS; empty for clear text
   */
  public record Options(
      Map<String, InetSocketAddress> targets,
      int sessions,
      int messages,
      long seed,
      int bodyBytesMax,
      int recipientsMax,
      Duration messageTimeMax,
      Duration replyTimeout,
      Optional<SSLContext> tls) {

    /** Returns settings for small messages with one to three recipients. */
    public static Options of(
        Map<String, InetSocketAddress> targets, int sessions, int messages, long seed) {
      return new Options(
          targets,
          sessions,
          messages,
          seed,
          4096,
          3,
          Duration.ofSeconds(60),
          Duration.ofSeconds(30),
          Optional.empty());
    }

    /** Returns a copy with another timeout for replies. */
    public Options withReplyTimeout(Duration other) {
      return new Options(
          targets,
          sessions,
          messages,
          seed,
          bodyBytesMax,
          recipientsMax,
          messageTimeMax,
          other,
          tls);
    }

    /** Returns a copy with another maximum size of a body. */
    public Options withBodyBytesMax(int other) {
      return new Options(
          targets,
          sessions,
          messages,
          seed,
          other,
          recipientsMax,
          messageTimeMax,
          replyTimeout,
          tls);
    }

    /** Returns a copy with another time limit for each message. */
    public Options withMessageTimeMax(Duration other) {
      return new Options(
          targets, sessions, messages, seed, bodyBytesMax, recipientsMax, other, replyTimeout, tls);
    }

    /** Returns a copy whose sessions use STARTTLS. */
    public Options withTls(SSLContext context) {
      return new Options(
          targets,
          sessions,
          messages,
          seed,
          bodyBytesMax,
          recipientsMax,
          messageTimeMax,
          replyTimeout,
          Optional.of(context));
    }
  }

  private record Target(String node, InetSocketAddress address) {}

  private final Options options;
  private final DeliveryLedger deliveryLedger;
  private final List<Target> targets;
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger acceptedCount = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private final List<Thread> workers = new ArrayList<>();
  private final CountDownLatch done;
  private volatile boolean stopped;
  private volatile Optional<String> lastRefusal = Optional.empty();
  private volatile Optional<Throwable> internalError = Optional.empty();

  private LoadClient(Options options, DeliveryLedger deliveryLedger) {
    this.options = options;
    this.deliveryLedger = deliveryLedger;
    this.targets =
        options.targets().entrySet().stream()
            .map(entry -> new Target(entry.getKey(), entry.getValue()))
            .toList();
    this.done = new CountDownLatch(options.sessions());
  }

  /** Starts all sessions. */
  public static LoadClient start(Options options, DeliveryLedger deliveryLedger) {
    LoadClient client = new LoadClient(options, deliveryLedger);
    for (int i = 0; i < options.sessions(); i++) {
      int worker = i;
      client.workers.add(Thread.ofVirtual().name("load-" + worker).start(() -> client.run(worker)));
    }
    return client;
  }

  /**
   * Waits until every message is accepted or has failed, and returns the number of failed messages.
   *
   * @throws TimeoutException if the client has not finished within the timeout
   * @throws IllegalStateException if a session ended because of an internal error
   */
  public int await(Duration timeout) throws InterruptedException, TimeoutException {
    if (!done.await(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new TimeoutException(
          "load not finished after %d s; last error: %s"
              .formatted(timeout.toSeconds(), lastRefusal.orElse("none")));
    }
    if (internalError.isPresent()) {
      throw new IllegalStateException("internal error in a load session", internalError.get());
    }
    return failed.get();
  }

  /**
   * Waits like {@link #await}, but for as long as the nodes accept messages.
   *
   * @throws TimeoutException if no message was accepted during a whole interval
   */
  public int awaitWhileProgressing(Duration interval)
      throws InterruptedException, TimeoutException {
    int before = acceptedCount.get();
    while (!done.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
      int now = acceptedCount.get();
      if (now == before) {
        throw new TimeoutException(
            "no message accepted for %d s, after %d of %d; last error: %s"
                .formatted(
                    interval.toSeconds(), now, options.messages(), lastRefusal.orElse("none")));
      }
      before = now;
    }
    return await(Duration.ZERO);
  }

  /** Returns the last rejection or connection error of any session, as text. */
  public Optional<String> lastRefusal() {
    return lastRefusal;
  }

  private void run(int worker) {
    try (Worker work = new Worker(worker)) {
      int number = next.getAndIncrement();
      while (number < options.messages() && !stopped) {
        work.submit(
            TestMessage.of(
                options.seed(), number, options.bodyBytesMax(), options.recipientsMax()));
        number = next.getAndIncrement();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      internalError = Optional.of(e);
      throw e;
    } finally {
      done.countDown();
    }
  }

  /** Stops all sessions. */
  @Override
  public void close() {
    stopped = true;
    workers.forEach(Thread::interrupt);
  }

  /** SMTP sessions of one thread, one at a time. */
  private final class Worker implements AutoCloseable {
    private int targetIndex;
    private @Nullable SmtpClientSession session;

    Worker(int targetIndex) {
      this.targetIndex = targetIndex;
    }

    void submit(TestMessage testMessage) throws InterruptedException {
      deliveryLedger.planned(testMessage);
      long startNanos = System.nanoTime();
      while (!stopped && System.nanoTime() - startNanos < options.messageTimeMax().toNanos()) {
        Target target = targets.get(Math.floorMod(targetIndex, targets.size()));
        Optional<Boolean> accepted = attempt(testMessage, target, startNanos);
        if (accepted.isPresent()) {
          failed.addAndGet(accepted.get() ? 0 : 1);
          return;
        }
        Await.pause(RETRY_PAUSE);
      }
      failed.incrementAndGet();
    }

    /**
     * Returns true if the message was accepted, false after a permanent rejection, and empty if the
     * client must try again.
     */
    private Optional<Boolean> attempt(TestMessage testMessage, Target target, long startNanos) {
      SmtpClientSession open;
      try {
        open = session == null ? open(target) : session;
        session = open;
      } catch (IOException e) {
        switchTarget(target, String.valueOf(e.getMessage()));
        return Optional.empty();
      }
      return switch (open.submit(testMessage)) {
        case SmtpClientSession.Submitted.Accepted accepted -> {
          deliveryLedger.accepted(
              testMessage, target.node(), Duration.ofNanos(System.nanoTime() - startNanos));
          acceptedCount.incrementAndGet();
          yield Optional.of(true);
        }
        case SmtpClientSession.Submitted.Refused refused -> {
          // After a permanent rejection, the message is not stored. After a temporary one, it may
          // be.
          if (refused.afterDot() && refused.reply().temporary()) {
            deliveryLedger.inDoubt(testMessage);
          }
          switchTarget(target, refused.reply().code() + " " + refused.reply().text());
          yield refused.reply().temporary() ? Optional.empty() : Optional.of(false);
        }
        case SmtpClientSession.Submitted.Broken broken -> {
          if (broken.afterDot()) {
            deliveryLedger.inDoubt(testMessage);
          }
          switchTarget(target, String.valueOf(broken.cause().getMessage()));
          yield Optional.empty();
        }
      };
    }

    private SmtpClientSession open(Target target) throws IOException {
      SmtpClientSession clear = SmtpClientSession.open(target.address(), options.replyTimeout());
      return options.tls().isPresent() ? clear.startTls(options.tls().get()) : clear;
    }

    private void switchTarget(Target target, String reason) {
      lastRefusal = Optional.of(target.node() + ": " + reason);
      targetIndex++;
      close();
    }

    @Override
    public void close() {
      SmtpClientSession closing = session;
      session = null;
      if (closing == null) {
        return;
      }
      try {
        closing.close();
      } catch (IOException e) {
        lastRefusal = Optional.of("closing: " + e.getMessage());
      }
    }
  }
}
