package io.mailraft.queue.claim;

import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Record;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.replication.raft.ApplyResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reporter of this node's outcomes to one shard. Each outcome is written to the journal, then
 * reported in batches until the shard confirms it.
 *
 * <p>One batch is in flight at a time. Outcomes that arrive in the meantime form the next batch.
 * The number of waiting outcomes is bounded by the number of claims of this node.
 */
public final class OutcomeReporter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OutcomeReporter.class);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration ERROR_DELAY = Duration.ofSeconds(1);
  private static final int BATCH_MAX = 1000;
  private static final int BATCH_BYTES_MAX = 1 << 20;

  private final LeaderClient shard;
  private final OutcomeJournal journal;
  private final BiConsumer<Outcome, Long> confirmed;
  private final BlockingQueue<Waiting> queue = new LinkedBlockingQueue<>();
  private final Thread thread;
  private volatile boolean open = true;

  /** Maximum size of the next batch. Used only by the reporting thread. */
  private int batchMax = BATCH_MAX;

  private record Waiting(long ticket, int node, long epoch, List<Outcome> outcomes) {
    int bytes() {
      return outcomes.stream().mapToInt(Outcome::getSerializedSize).sum();
    }
  }

  /**
   * @param confirmed called with each outcome that the shard has confirmed, and its lease epoch
   */
  public OutcomeReporter(
      String name,
      LeaderClient shard,
      OutcomeJournal journal,
      BiConsumer<Outcome, Long> confirmed) {
    this.shard = shard;
    this.journal = journal;
    this.confirmed = confirmed;
    this.thread = Thread.ofVirtual().name(name).unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  /**
   * Queues an outcome. Its journal entry is written when {@link OutcomeJournal#written} completes.
   */
  public void report(int node, long epoch, Outcome outcome) {
    Outcomes record =
        Outcomes.newBuilder().setNode(node).setEpoch(epoch).addOutcomes(outcome).build();
    long ticket = journal.append(record);
    queue.add(new Waiting(ticket, node, epoch, List.of(outcome)));
  }

  /** Queues outcomes of an earlier process, which the journal still contains. */
  public void recover(long ticket, Outcomes left) {
    queue.add(new Waiting(ticket, left.getNode(), left.getEpoch(), left.getOutcomesList()));
  }

  private void run() {
    List<Waiting> batch = new ArrayList<>();
    try {
      while (open) {
        try {
          confirm(batch);
        } catch (RuntimeException e) {
          // The thread must not end: without it no delivery would end. The batch is reported again.
          LOG.error("reporting outcomes failed, retrying outcomes={}", batch.size(), e);
          // A pause limits the rate of retries and log lines.
          TimeUnit.NANOSECONDS.sleep(ERROR_DELAY.toNanos());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void confirm(List<Waiting> batch) throws InterruptedException {
    gather(batch);
    switch (submit(batch)) {
      case CONFIRMED -> {
        onConfirmed(batch);
        batchMax = BATCH_MAX;
      }
      case RETRY -> {}
      case REJECTED -> {
        if (batch.size() == 1) {
          onConfirmed(batch);
          batchMax = BATCH_MAX;
        } else {
          // One invalid outcome blocks the others. Single reports find it.
          batchMax = 1;
          queue.addAll(batch.subList(1, batch.size()));
          batch.subList(1, batch.size()).clear();
        }
      }
    }
  }

  /** Fills the batch with queued outcomes of one lease. Waits until there is at least one. */
  private void gather(List<Waiting> batch) throws InterruptedException {
    if (batch.isEmpty()) {
      batch.add(queue.take());
    }
    Waiting head = batch.getFirst();
    int bytes = batch.stream().mapToInt(Waiting::bytes).sum();
    while (batch.size() < batchMax) {
      Waiting next = queue.peek();
      if (next == null || next.node() != head.node() || next.epoch() != head.epoch()) {
        return;
      }
      bytes += next.bytes();
      if (bytes > BATCH_BYTES_MAX) {
        return;
      }
      batch.add(queue.remove());
    }
  }

  private void onConfirmed(List<Waiting> batch) {
    for (Waiting done : batch) {
      journal.remove(done.ticket());
      done.outcomes().forEach(outcome -> confirmed.accept(outcome, done.epoch()));
    }
    batch.clear();
  }

  private enum Result {
    CONFIRMED,
    RETRY,
    /** The shard will never accept the record. */
    REJECTED
  }

  private Result submit(List<Waiting> batch) throws InterruptedException {
    Waiting head = batch.getFirst();
    Outcomes.Builder record = Outcomes.newBuilder().setNode(head.node()).setEpoch(head.epoch());
    batch.forEach(waiting -> record.addAllOutcomes(waiting.outcomes()));
    try {
      return switch (shard
          .submit(Record.newBuilder().setOutcomes(record).build(), SUBMIT_TIMEOUT)
          .get()) {
        case ApplyResult.Accepted accepted -> Result.CONFIRMED;
        case ApplyResult.Refused(long index, _, String detail) -> {
          LOG.error("shard rejected outcomes logIndex={} reason=\"{}\"", index, detail);
          yield Result.CONFIRMED;
        }
      };
    } catch (ExecutionException e) {
      // An outcome that is rejected must not block the outcomes after it.
      if (e.getCause() instanceof QueueException refused
          && (refused.reason() == Reason.INVALID || refused.reason() == Reason.OLDER_NODE)) {
        if (batch.size() == 1) {
          LOG.error("outcome dropped, its claim ends with the lease outcome={}", record, refused);
        }
        return Result.REJECTED;
      }
      LOG.warn(
          "cannot report outcomes, retrying outcomes={} group={} error={}",
          batch.size(),
          shard.group().name(),
          String.valueOf(e.getCause()));
      return Result.RETRY;
    }
  }

  @Override
  public void close() {
    open = false;
    thread.interrupt();
  }
}
