package io.mailraft.queue.selection;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.Record;
import io.mailraft.api.operations.StoredOperation;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Operations of operators on selections of deliveries. They are replicated, and the leader of the
 * control group runs them in the background (I10). Thread-safe. Changes block until they are
 * committed.
 *
 * <p>An operation concerns the messages that were accepted before it, which the log index of each
 * shard determines. It leaves out shards that have no majority at that time, and then ends as
 * failed (I14).
 */
public final class SelectionOperations implements KeyValueTable.Listener, AutoCloseable {
  /** Maximum number of operations that have not ended. */
  public static final int OPEN_MAX = 20;

  /** Maximum number of ended operations that are kept. */
  private static final int ENDED_MAX = 500;

  /** Maximum size of the ended operations that are kept. Reviews and lists read all of them. */
  private static final long ENDED_BYTES_MAX = 2 << 20;

  private static final Duration ENDED_KEPT = Duration.ofDays(7);

  /** Time after which an operation that nobody has started is stopped. */
  private static final Duration READY_MAX = Duration.ofMinutes(15);

  /**
   * Time over which the mail of a resumed receiver is retried, so that it does not arrive at once.
   */
  private static final Duration RESUMED_SPREAD = Duration.ofMinutes(10);

  /** Interval of the search for operations without a task, if no entry has changed. */
  private static final Duration REVIEW_INTERVAL = Duration.ofSeconds(10);

  private static final Duration ROOM_INTERVAL = Duration.ofMillis(100);

  private static final Logger LOG = LoggerFactory.getLogger(SelectionOperations.class);

  private final OperationStore store;
  private final KeyValueStore entries;
  private final List<RaftGroupHandle> shards;
  private final Supplier<List<Integer>> shardsOut;
  private final ExpectedReceivers receivers;
  private final ShardProposer proposer;
  private final InstantSource clock;
  private final BatchPace pace = new BatchPace();
  private final Set<String> tasks = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean changed = new AtomicBoolean(true);

  private volatile long reviewedNanos = System.nanoTime();
  private volatile boolean closed;

  /**
   * @param shards groups of the shards on this node; can grow
   * @param shardsOut returns the numbers of the shards without a majority
   */
  public SelectionOperations(
      KeyValueStore entries,
      List<RaftGroupHandle> shards,
      Supplier<List<Integer>> shardsOut,
      ExpectedReceivers receivers,
      ShardProposer proposer,
      InstantSource clock) {
    this.store = new OperationStore(entries);
    this.entries = entries;
    this.shards = shards;
    this.shardsOut = shardsOut;
    this.receivers = receivers;
    this.proposer = proposer;
    this.clock = clock;
    entries.onChange(OperationStore.NAMESPACE, this);
  }

  @Override
  public void onChange(List<String> keys) {
    changed.set(true);
  }

  @Override
  public void onReplaced() {
    changed.set(true);
  }

  /**
   * Creates an operation. Its deliveries are counted in the background.
   *
   * @param request complete request with its author
   * @throws IllegalArgumentException if the request is invalid; the message names the field
   * @throws QueueException with {@code OVER_QUOTA} if too many operations are open; otherwise if no
   *     majority commits the operation in time, or a node is too old
   */
  public QueueOperation create(CreateOperationRequest request) throws QueueException {
    return create(request, Duration.ZERO);
  }

  private QueueOperation create(CreateOperationRequest request, Duration spread)
      throws QueueException {
    check(request);
    long open = open();
    if (open >= OPEN_MAX) {
      throw new QueueException(
          Reason.OVER_QUOTA,
          open + " operations are open, which is the limit; wait for one of them, or stop it");
    }
    StoredOperation.Builder operation =
        StoredOperation.newBuilder().setSpreadMillis(spread.toMillis());
    List<Integer> out = shardsOut.get();
    for (int shard = 0; shard < shards.size(); shard++) {
      if (out.contains(shard) && out.size() < shards.size()) {
        operation.addLastIndexes(OperationTask.LEFT_OUT);
        continue;
      }
      // A record without deliveries gets the log index that separates older from newer messages. It
      // also proves that all nodes support the operation.
      DeliveryOperation none = OperationTask.parameters(request).toRecord().build();
      operation.addLastIndexes(
          proposer.decide(shard, Record.newBuilder().setOperation(none).build()).index());
    }
    long now = clock.millis();
    operation
        .getOperationBuilder()
        .setId(newId(now))
        .setRequest(request)
        .setState(OperationState.COUNTING.text())
        .setCreatedMillis(now);
    store.put(operation.build());
    LOG.info(
        "operation on a selection created id={} operation={} author=\"{}\" reason=\"{}\"",
        operation.getOperation().getId(),
        request.getOperation(),
        request.getAuthor(),
        request.getReason());
    return operation.getOperation();
  }

  /** Returns the number of operations that have not ended. */
  public long open() {
    return store.all().stream().filter(operation -> !OperationState.of(operation).ended()).count();
  }

  /** Returns when fewer than {@link #OPEN_MAX} operations are open, or after a timeout. */
  public void awaitRoom(Duration timeout) throws QueueException {
    long start = System.nanoTime();
    try {
      while (open() >= OPEN_MAX && System.nanoTime() - start < timeout.toNanos()) {
        Thread.sleep(ROOM_INTERVAL); // Operations end on the leader, which sends no signal.
      }
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    }
  }

  /** Returns an id that sorts by time. */
  private static String newId(long millis) {
    return HexFormat.of().toHexDigits(millis, 11)
        + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong(), 5);
  }

  private void check(CreateOperationRequest request) {
    Operation operation = OperationTask.parameters(request).operation();
    DeliverySelection selection = DeliverySelection.of(request.getSelection(), clock.millis());
    if (!operation.queues() && request.getSelection().equals(Selection.getDefaultInstance())) {
      throw new IllegalArgumentException(
          "selection: at least one condition is required to " + request.getOperation() + " mail");
    }
    if (request.getSelection().getReceiversList().contains(ExpectedReceivers.UNKNOWN.name())) {
      throw new IllegalArgumentException(
          "receivers: (unknown) can match other mail after the preview; select the mail by its domain");
    }
    if (selection.includesEnded()) {
      throw new IllegalArgumentException(
          "states: the operation needs open deliveries: queued, active, deferred or held");
    }
  }

  /** Returns an operation as applied by this node. */
  public Optional<QueueOperation> find(String id) {
    return store.find(id).map(StoredOperation::getOperation);
  }

  /** Returns the operations of the last seven days, newest first. */
  public List<QueueOperation> all() {
    return store.all().reversed().stream().map(StoredOperation::getOperation).toList();
  }

  /**
   * Runs an operation whose deliveries are counted. Has no effect if the operation is running
   * already.
   *
   * @return empty if there is no such operation
   * @throws QueueException with {@code INVALID} if the operation is in another state
   */
  public Optional<QueueOperation> run(String id) throws QueueException {
    long now = clock.millis();
    Optional<StoredOperation> operation =
        store.update(
            id,
            current -> {
              if (OperationState.of(current) != OperationState.READY) {
                return current;
              }
              StoredOperation.Builder running = current.toBuilder().setRunMillis(now);
              running.getOperationBuilder().setState(OperationState.RUNNING.text());
              running.getOperationBuilder().getRequestBuilder().setRun(true);
              return running.build();
            });
    return expect(operation, OperationState.RUNNING, OperationState.DONE);
  }

  /**
   * Stops an operation. Has no effect if the operation is stopped already.
   *
   * @return empty if there is no such operation
   * @throws QueueException with {@code INVALID} if the operation has ended
   */
  public Optional<QueueOperation> stop(String id) throws QueueException {
    return expect(store.update(id, current -> stopped(current, "")), OperationState.STOPPED);
  }

  private StoredOperation stopped(StoredOperation current, String why) {
    if (OperationState.of(current).ended()) {
      return current;
    }
    StoredOperation.Builder stopped = current.toBuilder();
    stopped
        .getOperationBuilder()
        .setState(OperationState.STOPPED.text())
        .setEndedMillis(clock.millis())
        .setError(why);
    return stopped.build();
  }

  private static Optional<QueueOperation> expect(
      Optional<StoredOperation> operation, OperationState... states) throws QueueException {
    if (operation.isPresent() && !List.of(states).contains(OperationState.of(operation.get()))) {
      QueueOperation found = operation.get().getOperation();
      throw new QueueException(
          Reason.INVALID, "operation " + found.getId() + " is " + found.getState());
    }
    return operation.map(StoredOperation::getOperation);
  }

  /**
   * Retries the deferred mail of a receiver or source after its suspension, spread over ten
   * minutes. A failure is logged, because the mail also has its own retry time.
   *
   * @param reason why the suspension has ended
   */
  public void retryResumed(SuspensionTarget target, String author, String reason) {
    Selection.Builder selection = Selection.newBuilder().addStates("deferred");
    switch (target.kind()) {
      case RECEIVER -> selection.addReceivers(target.name());
      case SOURCE -> selection.addSources(target.name());
      case DOMAIN -> selection.addDomains(target.name());
      case ZONE, ACCOUNT -> {
        return; // Their mail was deferred for other reasons.
      }
    }
    try {
      var _ =
          create(
              CreateOperationRequest.newBuilder()
                  .setOperation("retry")
                  .setSelection(selection)
                  .setAuthor(author)
                  .setReason(target + " resumed: " + reason)
                  .setRun(true)
                  .build(),
              RESUMED_SPREAD);
    } catch (QueueException | IllegalArgumentException e) {
      LOG.warn(
          "deferred mail keeps its retry time target=\"{}\" error=\"{}\"", target, e.getMessage());
    }
  }

  /**
   * Moves the held mail of removed zones, which stays held. A failure is logged, because the mail
   * also moves when it is released.
   */
  public void moveHeld(List<String> removedZones, String zone, String author) {
    try {
      var _ =
          create(
              CreateOperationRequest.newBuilder()
                  .setOperation("move")
                  .setSelection(Selection.newBuilder().addAllZones(removedZones).addStates("held"))
                  .setZone(zone)
                  .setAuthor(author)
                  .setReason("removed zone: " + String.join(", ", removedZones))
                  .setRun(true)
                  .build());
    } catch (QueueException | IllegalArgumentException e) {
      LOG.warn(
          "held mail keeps its removed zone until its release zones={} error=\"{}\"",
          removedZones,
          e.getMessage());
    }
  }

  /**
   * Starts the tasks of operations that need one, if this node leads the control group. Called
   * periodically.
   */
  public void reviewIfLeading() throws QueueException {
    boolean due =
        changed.getAndSet(false) || System.nanoTime() - reviewedNanos > REVIEW_INTERVAL.toNanos();
    if (!due) {
      return;
    }
    if (!entries.leading() || closed) {
      changed.set(true); // For the time when this node leads.
      return;
    }
    reviewedNanos = System.nanoTime();
    review();
  }

  private void review() throws QueueException {
    long now = clock.millis();
    List<StoredOperation> all = store.all();
    List<StoredOperation> kept =
        all.stream().filter(operation -> OperationState.of(operation).ended()).toList();
    long ended = kept.size();
    long endedBytes = kept.stream().mapToLong(StoredOperation::getSerializedSize).sum();
    for (StoredOperation operation : all) {
      String id = operation.getOperation().getId();
      OperationState state = OperationState.of(operation);
      if (state.ended()) {
        if (ended > ENDED_MAX
            || endedBytes > ENDED_BYTES_MAX
            || now - operation.getOperation().getEndedMillis() > ENDED_KEPT.toMillis()) {
          store.delete(id);
          ended--;
          endedBytes -= operation.getSerializedSize();
        }
      } else if (state.active()) {
        start(id);
      } else if (now - operation.getOperation().getCreatedMillis() > READY_MAX.toMillis()) {
        String why = "not started within " + Durations.format(READY_MAX);
        var _ = store.update(id, current -> stopped(current, why));
      }
    }
  }

  private void start(String id) {
    if (!tasks.add(id)) {
      return;
    }
    OperationTask task =
        new OperationTask(
            id,
            store,
            shards,
            receivers,
            proposer,
            pace,
            () -> entries.leading() && !closed,
            clock);
    Thread.ofVirtual()
        .name("queue-operation-" + id)
        .start(() -> {
          try {
            task.run();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          } catch (RuntimeException e) {
            if (!closed) {
              LOG.error("operation on a selection failed id={}", id, e);
              task.fail("internal error: " + e.getMessage());
            }
          } finally {
            tasks.remove(id);
            changed.set(true);
          }
        });
  }

  @Override
  public void close() {
    closed = true;
  }
}
