package io.mailraft.queue.selection;

import io.mailraft.api.admin.Selection;
import io.mailraft.queue.shard.OrderedDeliveryReader;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the open deliveries of a selection when somebody asks for them, and keeps the result for
 * some seconds. Thread-safe.
 *
 * <p>The scan of a deep queue takes a while. The next one starts only after four times its
 * duration.
 */
final class QueueScan implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QueueScan.class);

  /** Shortest time for which a result is used. */
  private static final Duration KEPT = Duration.ofSeconds(5);

  /** Shortest time for which a result is better than none while another scan runs. */
  private static final Duration USABLE = Duration.ofSeconds(30);

  /** Longest usual time between two questions of a monitor. */
  private static final Duration REMEMBERED = Duration.ofHours(1);

  /** Time without pauses, so that the scan of a short queue ends quickly. */
  private static final Duration PAUSES_AFTER = Duration.ofMillis(150);

  private static final int PAGE_ROWS = 2_000;

  private final Subject subject;
  private final List<RaftGroupHandle> shards;
  private final ExpectedReceivers receivers;
  private final BatchPace pace;
  private final InstantSource clock;
  private Optional<Result> last = Optional.empty();
  private Optional<CompletableFuture<QueueTally>> running = Optional.empty();
  private volatile boolean closed;

  /**
   * What a scan counts.
   *
   * @param byReceiver see {@link QueueScans#tallyByReceiver}
   */
  record Subject(Selection selection, boolean byReceiver) {}

  private record Result(QueueTally tally, long endNanos, long tookNanos) {
    boolean isFresh() {
      return isYoungerThan(isEmpty() ? Duration.ZERO : KEPT, 4);
    }

    /** Returns whether no delivery matched. Mail that has arrived since would be missed. */
    private boolean isEmpty() {
      return tally.total("", Optional.empty()).count() == 0;
    }

    /** Returns whether the result can be used until the next scan has ended. */
    boolean isUsable() {
      return isFresh() || (!isEmpty() && isYoungerThan(USABLE, 8));
    }

    private boolean isYoungerThan(Duration age, int scans) {
      return System.nanoTime() - endNanos < Math.max(age.toNanos(), scans * tookNanos);
    }
  }

  /**
   * @param shards groups of the shards on this node
   * @param pace limits all scans together
   */
  QueueScan(
      Subject subject,
      List<RaftGroupHandle> shards,
      ExpectedReceivers receivers,
      BatchPace pace,
      InstantSource clock) {
    this.subject = subject;
    this.receivers = receivers;
    this.shards = shards;
    this.pace = pace;
    this.clock = clock;
  }

  /**
   * Returns the result of the last scan. Starts another one if that is too old.
   *
   * @param timeout longest time to wait for a new result
   * @return empty if the first scan has not ended yet
   */
  Optional<QueueTally> tally(Duration timeout) throws InterruptedException {
    CompletableFuture<QueueTally> next;
    synchronized (this) {
      if (last.filter(Result::isFresh).isPresent() || closed) {
        return last.filter(Result::isUsable).map(Result::tally);
      }
      next = running.orElseGet(this::start);
    }
    try {
      return Optional.of(next.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException | ExecutionException e) {
      synchronized (this) {
        return last.filter(Result::isUsable).map(Result::tally);
      }
    }
  }

  /** Returns the result of the last scan, also if it is too old for {@link #tally}. */
  synchronized Optional<QueueTally> previous() {
    return last.filter(result -> result.isYoungerThan(REMEMBERED, 8)).map(Result::tally);
  }

  private CompletableFuture<QueueTally> start() {
    CompletableFuture<QueueTally> result = new CompletableFuture<>();
    running = Optional.of(result);
    Thread.ofVirtual().name("queue-scan").start(() -> run(result));
    return result;
  }

  private void run(CompletableFuture<QueueTally> result) {
    long start = System.nanoTime();
    try {
      QueueTally tally = scan(start);
      synchronized (this) {
        long end = System.nanoTime();
        last = Optional.of(new Result(tally, end, end - start));
        running = Optional.empty();
      }
      result.complete(tally);
    } catch (InterruptedException | RuntimeException e) {
      synchronized (this) {
        running = Optional.empty();
      }
      if (!closed) {
        LOG.warn("scan of the queue failed, retrying on the next request", e);
      }
      result.completeExceptionally(e);
    }
  }

  private QueueTally scan(long start) throws InterruptedException {
    long now = clock.millis();
    DeliverySelection wanted = DeliverySelection.of(subject.selection(), now);
    List<RaftGroupHandle> readable = shards.stream().filter(RaftGroupHandle::isReadable).toList();
    SelectionWalk walk = new SelectionWalk(readable, wanted);
    QueueTally tally =
        new QueueTally(
            now,
            shards.stream()
                .filter(shard -> !readable.contains(shard))
                .map(RaftGroupHandle::name)
                .toList(),
            subject.byReceiver() ? DeliverySelection::receiver : DeliverySelection::host);
    Optional<DeliveryId> at = Optional.of(OrderedDeliveryReader.first());
    while (at.isPresent()) {
      if (closed) {
        throw new InterruptedException("the result is not needed any more");
      }
      DeliveryId from = at.get();
      boolean pauses = System.nanoTime() - start > PAUSES_AFTER.toNanos();
      SelectionWalk.Step step = pace.read(() -> walk.next(from, PAGE_ROWS), pauses);
      List<Row> rows =
          subject.byReceiver()
              ? receivers.addTo(step.rows(), wanted)
              : receivers.addIfNamed(step.rows(), wanted);
      rows.stream().filter(wanted::matches).forEach(tally::add);
      at = step.next();
    }
    return tally;
  }

  @Override
  public void close() {
    closed = true;
  }
}
