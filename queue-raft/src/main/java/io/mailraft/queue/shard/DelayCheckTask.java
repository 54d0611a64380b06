package io.mailraft.queue.shard;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.mailraft.api.log.DelayCheck;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.LaterCheck;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Periodic task of the leader of a shard. Finds deliveries that are open for longer than {@code
 * notifications.delayAfter}, so that their senders are notified. Only the time counts: it does not
 * matter whether the delivery was attempted, suspended or held.
 *
 * <p>Message ids begin with the time at which the upload began, so each open message is read once,
 * when its id is old enough. Messages with a long upload, and those that were to be sent later,
 * have a row for another check. The position is replicated; a new leader continues there.
 */
final class DelayCheckTask {
  /** Maximum number of messages, and of deliveries, in one record. */
  static final int BATCH = 1_000;

  /**
   * Time after the begin of an upload after which a message gets a row for a later check, because
   * the leader may have passed its id. Not longer than the shortest delay. A change needs a format
   * level.
   */
  static final long UPLOAD_MILLIS_MAX = 1_000;

  private static final int CHECKS_IN_DELAY = 20;
  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration INTERVAL_MAX = Duration.ofMinutes(1);

  private final ReadView view;
  private final Supplier<Optional<Duration>> delayAfter;
  private final LongSupplier nowMillis;
  private final UnattemptedExpiryTask.Proposer proposer;
  private long lastRunMillis;

  /** Position after the last message that was read; empty at the start of the leader. */
  private Optional<byte[]> next = Optional.empty();

  /**
   * @param delayAfter returns the age from which a delivery is delayed; empty if it is not known
   *     yet
   * @param nowMillis current log time, as estimated by the leader
   */
  DelayCheckTask(
      ReadView view,
      Supplier<Optional<Duration>> delayAfter,
      LongSupplier nowMillis,
      UnattemptedExpiryTask.Proposer proposer) {
    this.view = view;
    this.delayAfter = delayAfter;
    this.nowMillis = nowMillis;
    this.proposer = proposer;
  }

  /** Runs a check if one is due. */
  void runIfDue() throws InterruptedException {
    Optional<Duration> delay = delayAfter.get();
    long now = nowMillis.getAsLong();
    if (delay.isPresent() && now - lastRunMillis >= interval(delay.get()).toMillis()) {
      lastRunMillis = now;
      run(now - delay.get().toMillis());
    }
  }

  private static Duration interval(Duration delayAfter) {
    Duration part = delayAfter.dividedBy(CHECKS_IN_DELAY);
    return Comparators.min(Comparators.max(part, INTERVAL_MIN), INTERVAL_MAX);
  }

  /**
   * Checks all open messages.
   *
   * @param latestStartMillis deliveries that wait since this time or an earlier one are delayed
   */
  void run(long latestStartMillis) throws InterruptedException {
    byte[] from =
        next.or(() -> view.get(ShardKeys.SHARD_STATE, ShardKeys.DELAY_CURSOR))
            .orElse(ShardKeys.FIRST);
    // After a longer delay was configured, the end can be before the position.
    byte[] end = ShardKeys.message(new MessageId(Math.max(0, latestStartMillis + 1) << 20, 0));
    List<MessageId> page;
    do {
      page = messages(from, end);
      if (!page.isEmpty()) {
        from = ShardKeys.after(ShardKeys.message(page.getLast()));
        DelayCheck.Builder done = DelayCheck.newBuilder().setNextId(ByteString.copyFrom(from));
        if (!check(page, latestStartMillis, done)) {
          return;
        }
        next = Optional.of(from);
      }
    } while (page.size() == BATCH);
    // Skips the tombstones of ended messages in the next run.
    next = Optional.of(Arrays.compareUnsigned(from, end) > 0 ? from : end);
    runLaterChecks(latestStartMillis);
  }

  private List<MessageId> messages(byte[] from, byte[] end) {
    List<MessageId> page = new ArrayList<>();
    if (Arrays.compareUnsigned(from, end) >= 0) {
      return page;
    }
    view.scan(
        ShardKeys.MESSAGE,
        from,
        end,
        (key, value) -> {
          page.add(ShardKeys.lastMessage(key));
          return page.size() < BATCH;
        });
    return page;
  }

  private void runLaterChecks(long latestStartMillis) throws InterruptedException {
    List<LaterCheck> due = new ArrayList<>();
    do {
      due.clear();
      view.scan(
          ShardKeys.DELAY_CHECK,
          ShardKeys.millis(0),
          ShardKeys.millis(Math.max(0, latestStartMillis + 1)),
          (key, value) -> {
            due.add(
                LaterCheck.newBuilder()
                    .setId(ShardKeys.lastMessage(key).toByteString())
                    .setStartMillis(ShardKeys.firstMillis(key))
                    .build());
            return due.size() < BATCH;
          });
      List<MessageId> ids = due.stream().map(check -> MessageId.of(check.getId())).toList();
      if (!ids.isEmpty()
          && !check(ids, latestStartMillis, DelayCheck.newBuilder().addAllChecked(due))) {
        return;
      }
    } while (due.size() == BATCH);
  }

  /**
   * Checks messages, in records of a bounded size.
   *
   * @param last last record, which marks the messages as checked
   * @return false if a proposal failed
   */
  private boolean check(List<MessageId> ids, long latestStartMillis, DelayCheck.Builder last)
      throws InterruptedException {
    for (MessageId id : ids) {
      Optional<StoredMessage> message = MessageTable.find(id, view);
      if (message.isEmpty() || message.get().getEnvelope().getSender().isEmpty()) {
        continue;
      }
      long start = DeliveryAge.startMillis(message.get());
      for (int seq = 1; seq <= message.get().getRecipients() && start <= latestStartMillis; seq++) {
        DeliveryId delivery = new DeliveryId(id, seq);
        Optional<StoredDelivery> row = DeliveryTable.find(delivery, view);
        // The client may have changed the time. All deliveries of the message then have the same.
        start = Math.max(start, row.map(StoredDelivery::getSendAtMillis).orElse(0L));
        if (start <= latestStartMillis
            && row.filter(found -> isDelayed(found, message.get())).isPresent()) {
          last.addDelayed(DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(seq));
        }
        if (last.getDelayedCount() == BATCH) {
          if (!commit(DelayCheck.newBuilder().addAllDelayed(last.getDelayedList()))) {
            return false;
          }
          last.clearDelayed();
        }
      }
      if (start > latestStartMillis) {
        last.addLater(LaterCheck.newBuilder().setId(id.toByteString()).setStartMillis(start));
      }
    }
    return commit(last);
  }

  private static boolean isDelayed(StoredDelivery row, StoredMessage message) {
    return DeliveryTable.isOpen(row.getState())
        && NotificationTable.isRequested(NotificationKind.DELAYED, message.getEnvelope(), row);
  }

  private boolean commit(DelayCheck.Builder check) throws InterruptedException {
    return proposer.commit(Record.newBuilder().setDelayCheck(check));
  }
}
