package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.config.zone.NextHopState;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Search of the leader for deliveries that the outage of a receiver has deferred, after the
 * receiver has accepted mail or a test connection again.
 *
 * <p>One pass over the deferred deliveries serves all receivers. The first pass of a new leader
 * finds the outages of its predecessor. The apply thread reports attempts, and one other thread
 * searches.
 */
public final class OutageRecovery {
  /** Time between two calls of {@link #next}. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Steps from the end of an outage, or of a pass, to the next pass. */
  private static final int PAUSE_STEPS = 15;

  private static final int OUTAGES_MAX = 10_000;
  private static final int ROWS_PER_STEP = 5_000;

  /** Deliveries of the first step. After each full step, the next one has a quarter more. */
  private static final int FIRST_BATCH = 10;

  private static final int BATCH_MAX = 1000;

  private static final int TESTS_PER_STEP = 5;
  private static final long TEST_PAUSE_MIN_MILLIS = Duration.ofMinutes(1).toMillis();
  private static final long TEST_PAUSE_MAX_MILLIS = Duration.ofMinutes(5).toMillis();

  /** What an attempt shows about its receiver. */
  public enum Result {
    /** The receiver works. */
    DELIVERED,
    /** There was no transaction, so a connection without mail can show the end of the outage. */
    UNREACHED,
    /** Only accepted mail can show the end of the outage. */
    REFUSED
  }

  /** Opens connections without mail. */
  @FunctionalInterface
  public interface Tester {
    /** Completes with whether a host of the domain is ready for mail. Does not block. */
    CompletableFuture<Boolean> test(String zone, String domain);
  }

  /** Times are Unix milliseconds. */
  private static final class Outage {
    private final String zone;
    private final long sinceMillis;
    private String domain = "";
    private long failedMillis;
    private long testedMillis;

    /** Last regular retry of its deliveries. Later tests would help none of them. */
    private long testUntilMillis;

    private Outage(StoredDelivery first) {
      this.zone = first.getZone();
      this.sinceMillis = first.getLastMillis();
    }

    private boolean needsTest(long nowMillis) {
      return nowMillis < testUntilMillis
          && nowMillis - testedMillis
              >= Math.clamp(
                  (testedMillis - sinceMillis) / 4, TEST_PAUSE_MIN_MILLIS, TEST_PAUSE_MAX_MILLIS);
    }
  }

  /** Guarded by this object, like {@link #ended}. The next one to test is the first. */
  private final SequencedMap<String, Outage> failing = new LinkedHashMap<>();

  /** Time of the last success, by outage. */
  private Map<String, Long> ended = new HashMap<>();

  private Map<String, Long> searched = Map.of();
  private byte[] from = ShardKeys.FIRST;
  private int batch = FIRST_BATCH;
  private int pausedSteps;
  private boolean isFirstPass = true;

  private static String key(StoredDelivery row, String receiver) {
    return row.getZone() + ' ' + receiver;
  }

  /** See {@link ShardEvents#onAttempted}. */
  public synchronized void onAttempted(StoredDelivery row, Result result) {
    if (result != Result.DELIVERED) {
      onFailed(row, result);
      return;
    }
    for (String receiver : List.of(row.getReceiver(), row.getDomain())) {
      boolean hasFailed =
          !receiver.isEmpty() && receiver.equals(row.getOutage()) && !row.getEarly();
      if (ended.size() < OUTAGES_MAX && (failing.remove(key(row, receiver)) != null || hasFailed)) {
        ended.put(key(row, receiver), row.getLastMillis());
      }
    }
  }

  private void onFailed(StoredDelivery row, Result result) {
    String key = key(row, row.getOutage());
    Outage outage = failing.computeIfAbsent(key, _ -> new Outage(row));
    outage.domain = row.getDomain();
    outage.failedMillis = Math.max(outage.failedMillis, row.getLastMillis());
    outage.testedMillis = outage.failedMillis;
    outage.testUntilMillis =
        result == Result.UNREACHED && !row.getReply().startsWith(NextHopState.REFUSES_ALL)
            ? Math.max(outage.testUntilMillis, row.getNextMillis())
            : 0;
    failing.putLast(key, outage);
    if (failing.size() > OUTAGES_MAX) {
      failing.pollFirstEntry();
    }
  }

  /** Starts the tests that are due, so that an outage also ends without new mail. */
  public void test(Tester tester, long nowMillis) {
    record Test(String key, String zone, String domain) {}
    List<Test> due;
    synchronized (this) {
      due =
          failing.entrySet().stream()
              .filter(each -> each.getValue().needsTest(nowMillis))
              .limit(TESTS_PER_STEP)
              .map(each -> new Test(each.getKey(), each.getValue().zone, each.getValue().domain))
              .toList();
      for (Test test : due) {
        Outage outage = Objects.requireNonNull(failing.get(test.key()));
        outage.testedMillis = nowMillis;
        failing.putLast(test.key(), outage);
      }
    }
    for (Test test : due) {
      var _ =
          tester
              .test(test.zone(), test.domain())
              .thenAccept(isReady -> onTested(test.key(), isReady));
    }
  }

  private synchronized void onTested(String key, boolean isReady) {
    Outage outage = isReady && ended.size() < OUTAGES_MAX ? failing.remove(key) : null;
    if (outage != null) {
      ended.put(key, outage.failedMillis);
    }
  }

  /** Returns the deliveries to queue now; usually none. Their number rises with each call. */
  public RequeueDue next(ReadView view, Function<DeliveryId, Optional<StoredDelivery>> rows) {
    RequeueDue.Builder found = RequeueDue.newBuilder().setAfterOutage(true);
    if (!isFirstPass && searched.isEmpty() && !startPass()) {
      return found.build();
    }
    List<byte[]> keys = new ArrayList<>();
    view.scan(
        ShardKeys.DUE,
        from,
        ShardKeys.millis(Long.MAX_VALUE),
        (key, _) -> keys.add(key) && keys.size() < ROWS_PER_STEP);
    for (byte[] key : keys) {
      from = ShardKeys.after(key);
      DeliveryId delivery = ShardKeys.lastDelivery(key);
      Optional<StoredDelivery> deferred =
          rows.apply(delivery).filter(row -> !row.getOutage().isEmpty());
      if (isFirstPass) {
        deferred.ifPresent(row -> onAttempted(row, Result.UNREACHED));
      }
      deferred
          .filter(
              row -> row.getLastMillis() <= searched.getOrDefault(key(row, row.getOutage()), -1L))
          .ifPresent(row -> found.addDeliveries(Lane.of(row).ref(delivery)));
      if (found.getDeliveriesCount() == batch) {
        batch = Math.min(batch + batch / 4, BATCH_MAX);
        return found.build();
      }
    }
    if (keys.size() < ROWS_PER_STEP) {
      searched = Map.of();
      isFirstPass = false;
    }
    return found.build();
  }

  private synchronized boolean startPass() {
    if (ended.isEmpty() || ++pausedSteps < PAUSE_STEPS) {
      return false;
    }
    searched = ended;
    ended = new HashMap<>();
    from = ShardKeys.FIRST;
    batch = FIRST_BATCH;
    pausedSteps = 0;
    return true;
  }
}
