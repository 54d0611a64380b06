package io.mailraft.torture;

import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.torture.check.OutcomeLedger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * SMTP clients that submit mail to all nodes at a steady rate. If a node temporarily rejects a
 * message or the connection breaks, the client submits the message again with the same id to the
 * next node, until a node accepts it.
 */
final class LoadClients implements AutoCloseable {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(12);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /**
   * Number of messages after which a session switches to the next node. Otherwise all sessions
   * would end up at nodes without a fault.
   */
  private static final int MESSAGES_PER_NODE = 25;

  private record Target(String node, InetSocketAddress address) {}

  private final MessageGenerator messageGenerator;
  private final OutcomeLedger ledger;
  private final List<Target> targets;
  private final long intervalNanos;
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger permanentlyRejected = new AtomicInteger();
  private final Map<String, Integer> acceptedByNode = new ConcurrentHashMap<>();
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stop = new CountDownLatch(1);
  private final int sessions;

  /** A session holds a permit while it submits a message. A pause holds all of them. */
  private final Semaphore submitting;

  private boolean paused;
  private volatile boolean cancelled;
  private volatile String lastError = "none";

  /**
   * @param sessions number of sessions
   * @param rate maximum number of messages per second, for all sessions together
   */
  LoadClients(
      MessageGenerator messageGenerator,
      OutcomeLedger ledger,
      Map<String, InetSocketAddress> targets,
      int sessions,
      int rate) {
    this.messageGenerator = messageGenerator;
    this.ledger = ledger;
    this.sessions = sessions;
    this.submitting = new Semaphore(sessions, true);
    this.targets =
        targets.entrySet().stream().map(e -> new Target(e.getKey(), e.getValue())).toList();
    this.intervalNanos = TimeUnit.SECONDS.toNanos(1) * sessions / rate;
  }

  /** Starts the sessions. */
  void start() {
    for (int i = 0; i < sessions; i++) {
      threads.add(Thread.ofVirtual().name("client-" + i).start(new Session(i)::run));
    }
  }

  /** Waits until the messages in progress are accepted. No others follow until {@link #resume}. */
  synchronized void pause(Duration timeout) throws InterruptedException, TimeoutException {
    if (!submitting.tryAcquire(sessions, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new TimeoutException("the cluster does not accept mail: " + lastError);
    }
    paused = true;
  }

  /** Ends a pause, if there is one. */
  synchronized void resume() {
    if (paused) {
      paused = false;
      submitting.release(sessions);
    }
  }

  /** Returns the number of accepted messages by node. */
  Map<String, Integer> acceptedByNode() {
    return new LinkedHashMap<>(acceptedByNode);
  }

  /**
   * Returns the number of permanently rejected messages. No node may reject a message permanently.
   */
  int permanentlyRejected() {
    return permanentlyRejected.get();
  }

  /** Returns the last reply other than 250, or the last connection error. */
  String lastError() {
    return lastError;
  }

  /**
   * Stops submitting new messages and waits for those in progress.
   *
   * @return number of sessions whose last message was not accepted before the timeout
   */
  int finish(Duration timeout) throws InterruptedException {
    stop.countDown();
    long end = System.nanoTime() + timeout.toNanos();
    int unfinished = 0;
    for (Thread thread : threads) {
      long left = Math.max(1, end - System.nanoTime());
      unfinished += thread.join(Duration.ofNanos(left)) ? 0 : 1;
    }
    return unfinished;
  }

  /** Cancels all sessions. */
  @Override
  public void close() {
    cancelled = true;
    stop.countDown();
    threads.forEach(Thread::interrupt);
  }

  /** Consecutive SMTP sessions of one thread. */
  private final class Session {
    private int nodeIndex;
    private @Nullable SmtpClientSession open;

    Session(int nodeIndex) {
      this.nodeIndex = nodeIndex;
    }

    void run() {
      try {
        for (int sent = 1; !stop.await(intervalNanos, TimeUnit.NANOSECONDS); sent++) {
          submitting.acquire();
          try {
            submit(messageGenerator.message(next.getAndIncrement()));
          } finally {
            submitting.release();
          }
          if (sent % MESSAGES_PER_NODE == 0) {
            nodeIndex++;
            closeSession();
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        closeSession();
      }
    }

    private void submit(TestMessage testMessage) throws InterruptedException {
      ledger.register(testMessage);
      while (!cancelled
          && !attempt(testMessage, targets.get(Math.floorMod(nodeIndex, targets.size())))) {
        TortureRun.sleep(RETRY_PAUSE.toMillis());
      }
    }

    /** Returns whether the message needs no further attempt. */
    private boolean attempt(TestMessage testMessage, Target target) {
      SmtpClientSession session;
      try {
        session = open == null ? SmtpClientSession.open(target.address(), REPLY_TIMEOUT) : open;
        open = session;
      } catch (IOException e) {
        switchNode(target, String.valueOf(e.getMessage()));
        return false;
      }
      return switch (session.submit(testMessage)) {
        case SmtpClientSession.Submitted.Accepted _ -> {
          ledger.accepted(testMessage);
          acceptedByNode.merge(target.node(), 1, Integer::sum);
          yield true;
        }
        case SmtpClientSession.Submitted.Refused refused -> {
          // A permanent rejection guarantees that the message was not stored. A temporary one does
          // not.
          if (refused.afterDot() && refused.reply().temporary()) {
            ledger.inDoubt(testMessage);
          }
          switchNode(target, refused.reply().code() + " " + refused.reply().text());
          if (!refused.reply().temporary()) {
            permanentlyRejected.incrementAndGet();
          }
          yield !refused.reply().temporary();
        }
        case SmtpClientSession.Submitted.Broken broken -> {
          if (broken.afterDot()) {
            ledger.inDoubt(testMessage);
          }
          switchNode(target, String.valueOf(broken.cause().getMessage()));
          yield false;
        }
      };
    }

    private void switchNode(Target target, String reason) {
      lastError = target.node() + ": " + reason;
      nodeIndex++;
      closeSession();
    }

    private void closeSession() {
      Optional<SmtpClientSession> closing = Optional.ofNullable(open);
      open = null;
      try {
        if (closing.isPresent()) {
          closing.get().close();
        }
      } catch (IOException e) {
        lastError = "cannot close the session: " + e.getMessage();
      }
    }
  }
}
