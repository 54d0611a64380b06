package io.mailraft.queue.selection;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.operations.StoredOperation;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.queue.shard.OrderedDeliveryReader;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.PageBuilder;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.ReplicaUnavailableException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the deliveries of one operation, and changes them in small batches. Runs on the leader of
 * the control group.
 *
 * <p>The position is stored each second. After a failure, another node continues there and repeats
 * the last batches. That changes nothing, because the deliveries no longer match or were attempted
 * since the operation began.
 */
final class OperationTask {
  private static final Logger LOG = LoggerFactory.getLogger(OperationTask.class);

  /** Last log index of a shard that an operation leaves out. No record has this index. */
  static final long LEFT_OUT = 0;

  /** Maximum number of deliveries in one step of the walk. */
  private static final int PAGE_ROWS = 1_000;

  /** Maximum number of deliveries in one log record. Applying them takes some milliseconds. */
  private static final int BATCH = 100;

  private static final Duration STORE_INTERVAL = Duration.ofSeconds(1);

  private static final Duration APPLY_WAIT = Duration.ofSeconds(10);

  /** Longest wait for attempts in progress. Operations for them remain valid after that. */
  private static final Duration CLAIMS_WAIT = Duration.ofSeconds(30);

  /** Maximum number of attempts in progress that are watched. */
  private static final int CLAIMS_MAX = 50_000;

  /** Lowest rate of an operation whose changes are spread over time, in deliveries per second. */
  private static final double RATE_MIN = 10;

  private static final int ROWS_MAX = 10;

  private final String id;
  private final OperationStore store;
  private final List<RaftGroupHandle> allShards;
  private final ExpectedReceivers receivers;
  private final ShardProposer proposer;
  private final BatchPace pace;
  private final BooleanSupplier leading;
  private final InstantSource clock;

  /** Deliveries that were claimed when the operation reached them. */
  private final List<DeliveryId> claimed = new ArrayList<>();

  /** Shards that existed when the operation was created. */
  private List<RaftGroupHandle> shards = List.of();

  /** Shards that the operation does not leave out. */
  private List<RaftGroupHandle> included = List.of();

  private long checked;
  private long changed;
  private long unchanged;
  private long storedNanos = System.nanoTime();

  /**
   * @param shards groups of the shards on this node; can grow
   */
  OperationTask(
      String id,
      OperationStore store,
      List<RaftGroupHandle> shards,
      ExpectedReceivers receivers,
      ShardProposer proposer,
      BatchPace pace,
      BooleanSupplier leading,
      InstantSource clock) {
    this.id = id;
    this.store = store;
    this.allShards = shards;
    this.receivers = receivers;
    this.proposer = proposer;
    this.pace = pace;
    this.leading = leading;
    this.clock = clock;
  }

  /** Works until the operation waits for an operator, has ended, or this node no longer leads. */
  void run() throws InterruptedException {
    boolean warned = false;
    while (leading.getAsBoolean()) {
      Optional<StoredOperation> operation =
          store.find(id).filter(found -> OperationState.of(found).active());
      if (operation.isEmpty()) {
        return;
      }
      try {
        int number = operation.get().getLastIndexesCount();
        if (allShards.size() < number) {
          throw new QueueException(Reason.BUSY, "this node has not opened all shards yet");
        }
        shards = List.copyOf(allShards).subList(0, number);
        included = new ArrayList<>();
        for (int shard = 0; shard < number; shard++) {
          long lastIndex = operation.get().getLastIndexes(shard);
          if (lastIndex != LEFT_OUT) {
            awaitApplied(shards.get(shard), lastIndex);
            included.add(shards.get(shard));
          }
        }
        if (OperationState.of(operation.get()) == OperationState.COUNTING) {
          count(operation.get());
        } else {
          execute(operation.get());
        }
      } catch (QueueException e) {
        if (e.reason() == Reason.INVALID || e.reason() == Reason.OLDER_NODE) {
          fail(String.valueOf(e.getMessage()));
        } else if (!warned) {
          LOG.warn(
              "operation on a selection waits, retrying id={} error=\"{}\"", id, e.getMessage());
          warned = true;
        }
        TimeUnit.SECONDS.sleep(1); // Delay of the next attempt.
      } catch (ReplicaUnavailableException e) {
        // The read has waited long enough.
        if (!warned) {
          LOG.warn(
              "operation on a selection waits, retrying id={} error=\"{}\"", id, e.getMessage());
          warned = true;
        }
      }
    }
  }

  /** Ends the operation with an error. */
  void fail(String error) {
    try {
      end(OperationState.FAILED, operation -> operation.setError(error));
      LOG.warn("operation on a selection failed id={} error=\"{}\"", id, error);
    } catch (QueueException e) {
      LOG.warn("cannot store the failure of operation {}, retrying: {}", id, e.getMessage());
    }
  }

  /** Returns whether the operation is still in a state, and this node works on it. */
  private boolean continues(OperationState state) {
    return leading.getAsBoolean()
        && store.find(id).filter(operation -> OperationState.of(operation) == state).isPresent();
  }

  /**
   * Returns what a request does with the deliveries of its selection.
   *
   * @throws IllegalArgumentException if the operation or one of its parameters is invalid
   */
  static OperationRequest parameters(CreateOperationRequest request) {
    Operation operation = Operation.of(request.getOperation());
    return new OperationRequest(
        operation,
        operation.reason(request.getAuthor() + ": " + request.getReason()),
        request.getZone(),
        request.getText(),
        request.getNotify(),
        OperationRequest.priority(request.getPriority()));
  }

  /** Returns a test for the deliveries that a request changes, if they match the selection. */
  private Predicate<Row> changedBy(OperationRequest parameters) {
    // One read is enough: an operation that becomes pending later was requested after this one.
    Map<DeliveryId, OperationKind> pending = new HashMap<>();
    for (RaftGroupHandle shard : included) {
      new ShardReader(shard.view())
          .pendingOperations()
          .forEach((delivery, operation) -> pending.put(delivery, operation.getKind()));
    }
    return row -> parameters.changes(row.delivery(), Optional.ofNullable(pending.get(row.id())));
  }

  /** Returns whether a retry finds a delivery that was attempted since the retry began to run. */
  private static boolean isRetried(
      Row row, OperationRequest parameters, StoredOperation operation) {
    return parameters.operation() == Operation.RETRY
        && row.delivery().getLastMillis() >= operation.getRunMillis();
  }

  private static DeliverySelection selection(StoredOperation operation) {
    return DeliverySelection.of(
        operation.getOperation().getRequest().getSelection(),
        operation.getOperation().getCreatedMillis());
  }

  /** Returns whether a message was accepted before the operation was created. */
  private static boolean isOlder(Row row, StoredOperation operation) {
    return row.message().getIndex() <= operation.getLastIndexes(row.id().message().shard());
  }

  private void count(StoredOperation operation) throws QueueException, InterruptedException {
    CreateOperationRequest request = operation.getOperation().getRequest();
    OperationRequest parameters = parameters(request);
    DeliverySelection selection = selection(operation);
    SelectionWalk walk = new SelectionWalk(included, selection);
    Predicate<Row> changes = changedBy(parameters);
    QueueTally tally =
        new QueueTally(
            operation.getOperation().getCreatedMillis(), List.of(), DeliverySelection::host);
    boolean countsDelivered =
        request.getSelection().getTagsCount() + request.getSelection().getMessagesCount() > 0;
    long[] delivered = {0};
    long held = 0;
    long scheduled = 0;
    long unresolved = 0;
    checked = 0;
    Optional<DeliveryId> at = Optional.of(OrderedDeliveryReader.first());
    while (at.isPresent()) {
      DeliveryId from = at.get();
      SelectionWalk.Step step = pace.read(() -> walk.next(from, PAGE_ROWS));
      for (Row row : receivers.addIfNamed(step.rows(), selection)) {
        if (!isOlder(row, operation)) {
          continue;
        }
        if (row.delivery().getReceiver().equals(ExpectedReceivers.UNKNOWN.name())) {
          unresolved++;
        }
        if (countsDelivered
            && DeliverySelection.state(row) == State.DELIVERED
            && selection.matchesExceptState(row)) {
          delivered[0]++;
        }
        if (changes.test(row) && selection.matches(row)) {
          tally.add(row);
        } else if (parameters.operation() == Operation.RETRY && selection.matches(row)) {
          held += DeliverySelection.state(row) == State.HELD ? 1 : 0;
          scheduled += DeliverySelection.state(row) == State.DEFERRED ? 1 : 0;
        }
      }
      checked += step.rows().size();
      at = step.next();
      if (isStoreDue()) {
        if (!continues(OperationState.COUNTING)) {
          return;
        }
        store(state -> state.setMatching(tally.total("", Optional.empty()).count()));
      }
    }
    QueueTally.Group total = tally.total("", Optional.empty());
    long runMillis = clock.millis();
    String notice =
        Stream.of(Operation.retryNotice(held, scheduled), unresolvedNotice(unresolved), omission())
            .filter(text -> !text.isEmpty())
            .collect(Collectors.joining("; "));
    var _ =
        store.update(
            id,
            current -> {
              if (OperationState.of(current) != OperationState.COUNTING) {
                return current;
              }
              StoredOperation.Builder counted = current.toBuilder();
              counted
                  .getOperationBuilder()
                  .setMatching(total.count())
                  .setActive(total.count(State.ACTIVE))
                  .setDelivered(delivered[0])
                  .setNotice(notice)
                  .setTotal(checked)
                  .setChecked(0)
                  .clearDomains()
                  .addAllDomains(
                      QueueRows.largest(tally.groups(By.DOMAIN, "", Optional.empty()), ROWS_MAX))
                  .clearZones()
                  .addAllZones(
                      QueueRows.largest(tally.groups(By.ZONE, "", Optional.empty()), ROWS_MAX))
                  .setState(
                      (request.getRun() ? OperationState.RUNNING : OperationState.READY).text());
              return counted.setRunMillis(request.getRun() ? runMillis : 0).build();
            });
    checked = 0;
  }

  private void execute(StoredOperation operation) throws QueueException, InterruptedException {
    CreateOperationRequest request = operation.getOperation().getRequest();
    OperationRequest parameters = parameters(request);
    DeliverySelection selection = selection(operation);
    SelectionWalk walk = new SelectionWalk(included, selection);
    Predicate<Row> changes = changedBy(parameters);
    if (parameters.operation() == Operation.RETRY) {
      store.signalRetry();
    }
    double rate = rate(operation);
    int batch = (int) Math.clamp(Math.ceil(rate), 1, BATCH);
    checked = operation.getOperation().getChecked();
    changed = operation.getOperation().getChanged();
    unchanged = operation.getOperation().getUnchanged();
    claimed.clear();
    Optional<DeliveryId> at = Optional.of(position(operation));
    while (at.isPresent()) {
      DeliveryId from = at.get();
      SelectionWalk.Step step = pace.read(() -> walk.next(from, PAGE_ROWS));
      List<Row> rows =
          receivers.addIfNamed(step.rows(), selection).stream()
              .filter(row -> isOlder(row, operation))
              .filter(row -> changes.test(row) && !isRetried(row, parameters, operation))
              .filter(selection::matches)
              .toList();
      for (int start = 0; start < rows.size(); start += batch) {
        if (!continues(OperationState.RUNNING)) {
          store(state -> {});
          return;
        }
        List<Row> part = rows.subList(start, Math.min(rows.size(), start + batch));
        pace.write(() -> change(part, parameters));
        if (rate < Double.MAX_VALUE) {
          TimeUnit.MILLISECONDS.sleep((long) (1000 * part.size() / rate)); // Limits the rate.
        }
        if (isStoreDue()) {
          // Up to here, only the steps before this one are complete.
          store(state -> {});
        }
      }
      checked += step.rows().size();
      at = step.next();
      if (isStoreDue() && at.isPresent()) {
        storePosition(at.get());
        if (!continues(OperationState.RUNNING)) {
          return;
        }
      }
    }
    awaitClaims(parameters);
    // Deliveries that ended after they were counted are not among the rows above.
    unchanged =
        Math.max(unchanged, operation.getOperation().getMatching() - changed - claimed.size());
    String omission = omission();
    end(
        omission.isEmpty() ? OperationState.DONE : OperationState.FAILED,
        state -> state.setChecked(state.getTotal()).setActive(claimed.size()).setError(omission));
    if (!omission.isEmpty()) {
      LOG.warn("operation on a selection failed id={} error=\"{}\"", id, omission);
      return;
    }
    LOG.info(
        "operation on a selection done id={} operation={} changed={} unchanged={} author=\"{}\""
            + " reason=\"{}\"",
        id,
        request.getOperation(),
        changed,
        unchanged,
        request.getAuthor(),
        request.getReason());
  }

  private static String unresolvedNotice(long deliveries) {
    return deliveries == 0
        ? ""
        : "deliveries whose receiver is unknown, because a DNS lookup failed: %d; they are changed only if a later lookup finds the selected receiver"
            .formatted(deliveries);
  }

  /** Returns which mail the operation leaves out, and what to do; empty if it leaves out none. */
  private String omission() {
    List<String> names =
        shards.stream()
            .filter(shard -> !included.contains(shard))
            .map(RaftGroupHandle::name)
            .toList();
    return names.isEmpty()
        ? ""
        : "mail in %s is left out, because the shard has no majority; repeat the operation after the repair. To stop this mail until then, use \"mailraft suspend\""
            .formatted(String.join(", ", names));
  }

  private static double rate(StoredOperation operation) {
    return operation.getSpreadMillis() == 0
        ? Double.MAX_VALUE
        : Math.max(
            RATE_MIN,
            1000.0 * operation.getOperation().getMatching() / operation.getSpreadMillis());
  }

  private static DeliveryId position(StoredOperation operation) {
    return operation.getNextId().isEmpty()
        ? OrderedDeliveryReader.first()
        : new DeliveryId(MessageId.of(operation.getNextId()), operation.getNextSeq());
  }

  /** Changes a batch, with one log record for each shard. */
  private void change(List<Row> rows, OperationRequest parameters)
      throws QueueException, InterruptedException {
    Map<Integer, DeliveryOperation.Builder> records = new HashMap<>();
    for (Row row : rows) {
      records
          .computeIfAbsent(row.id().message().shard(), _ -> parameters.toRecord())
          .addDeliveries(
              DeliveryRef.newBuilder()
                  .setId(row.id().message().toByteString())
                  .setSeq(row.id().seq()));
    }
    for (Map.Entry<Integer, DeliveryOperation.Builder> entry : records.entrySet()) {
      DeliveryOperation record = entry.getValue().build();
      ApplyResult result =
          proposer.decide(entry.getKey(), Record.newBuilder().setOperation(record).build());
      switch (result) {
        case ApplyResult.Accepted(long index, long done) -> {
          long applied = done;
          long waiting = 0;
          if (done < record.getDeliveriesCount()
              && !parameters.operation().queues()
              && parameters.operation() != Operation.PRIORITIZE) {
            awaitApplied(shards.get(entry.getKey()), index);
            Reached reached = watchClaims(record, parameters);
            waiting = reached.claimed();
            applied = Math.max(done, reached.changed());
          }
          changed += applied;
          unchanged += Math.max(0, record.getDeliveriesCount() - applied - waiting);
        }
        case ApplyResult.Refused(long index, _, String detail) ->
            throw new QueueException(Reason.INVALID, detail + " (log index " + index + ")");
      }
    }
  }

  /** Numbers of deliveries of a record that are claimed, and that have changed. */
  private record Reached(long claimed, long changed) {}

  /** Watches the deliveries of a record that are claimed. Some claims may have ended since. */
  private Reached watchClaims(DeliveryOperation record, OperationRequest parameters) {
    long waiting = 0;
    long done = 0;
    for (DeliveryRef ref : record.getDeliveriesList()) {
      DeliveryId delivery = new DeliveryId(MessageId.of(ref.getId()), ref.getSeq());
      Optional<PageBuilder.Row> row = row(delivery);
      if (row.filter(PageBuilder.Row::claimed).isPresent()) {
        if (claimed.size() < CLAIMS_MAX) {
          claimed.add(delivery);
          waiting++;
        }
      } else if (row.filter(ended -> parameters.isFulfilledBy(ended.delivery())).isPresent()) {
        done++;
      }
    }
    return new Reached(waiting, done);
  }

  private static void awaitApplied(RaftGroupHandle shard, long index)
      throws QueueException, InterruptedException {
    try {
      var _ = shard.awaitApplied(index).get(APPLY_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new QueueException(Reason.BUSY, "this node is behind the log of " + shard.name(), e);
    }
  }

  private Optional<PageBuilder.Row> row(DeliveryId delivery) {
    return new ShardReader(shards.get(delivery.message().shard()).view())
        .deliveries(delivery.message(), delivery.seq(), 1).stream()
            .filter(row -> row.id().equals(delivery))
            .findFirst();
  }

  /**
   * Waits for attempts in progress, and counts which of them the operation has changed after all.
   */
  private void awaitClaims(OperationRequest parameters)
      throws QueueException, InterruptedException {
    long end = System.nanoTime() + CLAIMS_WAIT.toNanos();
    while (!claimed.isEmpty() && System.nanoTime() - end < 0 && continues(OperationState.RUNNING)) {
      for (Iterator<DeliveryId> each = claimed.iterator(); each.hasNext(); ) {
        Optional<StoredDelivery> ended =
            row(each.next()).filter(row -> !row.claimed()).map(PageBuilder.Row::delivery);
        if (ended.isPresent()) {
          each.remove();
          if (parameters.isFulfilledBy(ended.get())) {
            changed++;
          } else {
            unchanged++;
          }
        }
      }
      if (isStoreDue()) {
        store(state -> state.setActive(claimed.size()));
      }
      TimeUnit.MILLISECONDS.sleep(200); // Attempts end without a notification.
    }
  }

  private boolean isStoreDue() {
    return System.nanoTime() - storedNanos > STORE_INTERVAL.toNanos();
  }

  /** Stores the progress, whatever the state of the operation is by now. */
  private void store(Consumer<QueueOperation.Builder> change) throws QueueException {
    var _ = store.update(id, current -> withProgress(current, change).build());
    storedNanos = System.nanoTime();
  }

  private void storePosition(DeliveryId next) throws QueueException {
    var _ =
        store.update(
            id,
            current ->
                withProgress(current, _ -> {})
                    .setNextId(next.message().toByteString())
                    .setNextSeq(next.seq())
                    .build());
    storedNanos = System.nanoTime();
  }

  private StoredOperation.Builder withProgress(
      StoredOperation current, Consumer<QueueOperation.Builder> change) {
    StoredOperation.Builder next = current.toBuilder();
    QueueOperation.Builder operation = next.getOperationBuilder();
    operation
        .setChecked(operation.getTotal() == 0 ? checked : Math.min(operation.getTotal(), checked))
        .setChanged(changed)
        .setUnchanged(unchanged);
    change.accept(operation);
    return next;
  }

  private void end(OperationState state, Consumer<QueueOperation.Builder> change)
      throws QueueException {
    long now = clock.millis();
    var _ =
        store.update(
            id,
            current ->
                OperationState.of(current).active()
                    ? withProgress(
                            current,
                            operation -> {
                              operation.setState(state.text()).setEndedMillis(now);
                              change.accept(operation);
                            })
                        .build()
                    : withProgress(current, _ -> {}).build());
  }
}
