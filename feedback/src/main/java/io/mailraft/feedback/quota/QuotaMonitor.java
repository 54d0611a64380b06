package io.mailraft.feedback.quota;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Splitter;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.config.quota.Quota;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.grants.QuotaCounter;
import io.mailraft.queue.grants.QuotaTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises a cluster event if most of a quota is used, and another one if messages are rejected
 * because of it. The control leader follows the decisions about quotas. The key-value store has the
 * last event of each counter, so that an event is raised once in a window.
 */
public final class QuotaMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuotaMonitor.class);
  private static final Namespace<String> NAMESPACE =
      Namespace.ofText("quota-events", EntryBackup.BACKUP_OMITTED);
  private static final int NEARLY_PERCENT = 80;

  /** Limit of the waiting events. Further ones are raised after the next decision. */
  private static final int WAITING_MAX = 1_000;

  /** Limit of the events per minute, because each account can have 21 counters. */
  private static final int EVENTS_PER_MINUTE_MAX = 100;

  private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final Duration CLEANUP_INTERVAL = Duration.ofHours(1);

  /** Longer than any window. */
  private static final Duration REMEMBERED = Duration.ofDays(2);

  private static final int RAISED_MAX = 10_000;

  /** Marks of the last events by counter, so that most decisions need no read of the store. */
  private final Cache<String, String> raised =
      Caffeine.newBuilder().maximumSize(RAISED_MAX).build();

  private final ClusterControl queue;
  private final InstantSource clock;
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(WAITING_MAX),
          Thread.ofVirtual().name("quota-monitor").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  // The following fields belong to the thread.
  private long minuteStart = System.nanoTime();
  private long cleanedAt = System.nanoTime();
  private int eventsInMinute;

  /** Event to raise. */
  private record Alert(QuotaCounter counter, QuotaGrant grant, ClusterEventKind kind) {
    /** Returns the value that the key-value store has after the event. */
    String mark() {
      return grant.getWindowMillis() + " " + kind.getNumber();
    }

    /** Returns whether this event, or a worse one, was raised in the same window. */
    boolean isRaised(String mark) {
      List<String> parts = Splitter.on(' ').limit(2).splitToList(mark);
      return parts.get(0).equals(String.valueOf(grant.getWindowMillis()))
          && Integer.parseInt(parts.get(1)) >= kind.getNumber();
    }

    AddClusterEvent event() {
      boolean account = counter.scope() != QuotaCounter.Scope.DOMAIN;
      boolean returned = counter.scope() == QuotaCounter.Scope.RETURNED;
      boolean high = counter.unit() == Quota.Unit.HIGH_PRIORITY;
      String consequence =
          high
              ? "messages get the priority normal"
              : returned
                  ? "replies are deferred and notifications are shortened"
                  : "messages are rejected";
      String quota =
          "the quota of %d %s%s per %s"
              .formatted(
                  grant.getLimit(),
                  returned ? "returned " : "",
                  high ? "recipients with high priority" : QuotaCounter.word(counter.unit()),
                  QuotaCounter.word(counter.period()));
      return AddClusterEvent.newBuilder()
          .setKind(kind)
          .setAccount(account ? counter.owner() : "")
          .setDomain(account ? "" : counter.owner())
          .setText(
              kind == ClusterEventKind.QUOTA_EXCEEDED
                  ? consequence + " because of " + quota
                  : NEARLY_PERCENT + " % of " + quota + " are used")
          .setUntilMillis(grant.getWindowMillis() + counter.lengthMillis())
          .build();
    }
  }

  /**
   * @param clock wall clock, for the age of remembered events
   */
  public QuotaMonitor(ClusterControl queue, InstantSource clock) {
    this.queue = queue;
    this.clock = clock;
  }

  /** Starts to follow the decisions. */
  public void start() {
    queue.control().onQuotas(this::onDecision);
  }

  /** Called on the apply thread of the control group. */
  private void onDecision(GrantQuota decision) {
    if (decision.getGrantsCount() == 0 || !queue.entries().leading()) {
      return;
    }
    for (QuotaGrant grant : decision.getGrantsList()) {
      kind(grant)
          .flatMap(kind ->
              QuotaCounter.parse(grant.getCounter())
                  .map(counter -> new Alert(counter, grant, kind)))
          .filter(alert -> !isRaised(alert, raised.getIfPresent(grant.getCounter())))
          .ifPresent(alert -> thread.execute(() -> raise(alert)));
    }
  }

  private static boolean isRaised(Alert alert, @Nullable String mark) {
    return mark != null && alert.isRaised(mark);
  }

  private Optional<ClusterEventKind> kind(QuotaGrant grant) {
    if (grant.getLast()) {
      return Optional.of(ClusterEventKind.QUOTA_EXCEEDED);
    }
    long granted =
        queue
            .control()
            .quotas()
            .row(grant.getCounter())
            .filter(row -> row.windowMillis() == grant.getWindowMillis())
            .map(QuotaTable.Row::granted)
            .orElse(0L);
    return granted * 100 >= grant.getLimit() * NEARLY_PERCENT
        ? Optional.of(ClusterEventKind.QUOTA_NEARLY_USED)
        : Optional.empty();
  }

  private void raise(Alert alert) {
    KeyValueStore entries = queue.entries();
    String key = alert.counter().name();
    try {
      Optional<String> last = entries.value(NAMESPACE, key);
      if (last.filter(alert::isRaised).isPresent()) {
        raised.put(key, last.get());
      } else if (mayRaise()) {
        // First the event: after a failure between the two, it is repeated, not lost.
        queue.addClusterEvent(alert.event());
        entries.put(NAMESPACE, key, alert.mark());
        raised.put(key, alert.mark());
      }
      if (System.nanoTime() - cleanedAt > CLEANUP_INTERVAL.toNanos()) {
        cleanedAt = System.nanoTime();
        forgetOld(entries);
      }
    } catch (QueueException e) {
      LOG.debug("quota event not raised, retrying after the next decision counter={}", key, e);
    } catch (RuntimeException e) {
      LOG.error("quota event not raised counter={}", key, e);
    }
  }

  private boolean mayRaise() {
    long now = System.nanoTime();
    if (now - minuteStart > MINUTE_NANOS) {
      minuteStart = now;
      eventsInMinute = 0;
    }
    if (++eventsInMinute == EVENTS_PER_MINUTE_MAX + 1) {
      LOG.warn("quota events delayed: limit of {} per minute", EVENTS_PER_MINUTE_MAX);
    }
    return eventsInMinute <= EVENTS_PER_MINUTE_MAX;
  }

  private void forgetOld(KeyValueStore entries) throws QueueException {
    long now = clock.millis();
    entries.deleteUnchanged(
        entries
            .all(NAMESPACE, "")
            .filter(row -> now - row.writtenMillis() > REMEMBERED.toMillis())
            .map(Row::deletion));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
