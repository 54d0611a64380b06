package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * State machine and claim scheduler of a shard with their own RocksDB and without Raft. One thread
 * applies all entries.
 */
final class ShardOnDisk implements AutoCloseable {
  private static final long EPOCH = 7;
  private static final long MEMORY_BYTES = 64L << 20;
  private static final String ZONE = "default";

  private final Path directory;
  private final RocksMemory memory = new RocksMemory(MEMORY_BYTES);
  private final RocksStore store;
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final ClaimScheduler scheduler;
  private final ByteString body;
  private final int domains;
  private final int accounts;
  private long index;
  private long nextMessage = 1;

  /**
   * Creates an empty shard in a temporary directory.
   *
   * @param bodyBytes size of each message
   * @param domains number of recipient domains, which the messages use in turn
   * @param accounts number of accounts, which submit the messages in turn
   */
  ShardOnDisk(int bodyBytes, int domains, int accounts) throws IOException {
    directory = Files.createTempDirectory("mailraft-benchmark-");
    store = RocksStore.open(directory.resolve("db"), ShardKeys.ALL, memory);
    stateMachine.load(store);
    scheduler =
        new ClaimScheduler(
            store,
            1,
            source -> OptionalInt.empty(),
            () -> SuspendedTargets.NONE,
            () -> LaneCursors.BYTES_MAX,
            _ -> 1,
            () -> {});
    body = ByteString.copyFrom(new byte[bodyBytes]);
    this.domains = domains;
    this.accounts = accounts;
    apply(
        Entry.newBuilder()
            .addRecords(
                Record.newBuilder()
                    .setFence(FenceNode.newBuilder().setNode(1).setEpoch(EPOCH).setLive(true)))
            .build());
    stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
  }

  /** Sets the number of claims that the node can have. */
  void setDemand(int claims) {
    scheduler.attach(
        1,
        EPOCH,
        Map.of(ZONE, claims),
        List.of(),
        new ClaimSession() {
          @Override
          public void handOut(ClaimDeliveries handed, long at) {
            // The benchmarks read the claims from the plan.
          }

          @Override
          public void lost() {
            throw new IllegalStateException("the session stays");
          }
        });
  }

  /** Returns an entry that stores this number of messages with one recipient each. */
  Entry messages(int count) {
    Entry.Builder entry = Entry.newBuilder();
    for (int i = 0; i < count; i++) {
      long number = nextMessage++;
      entry.addRecords(
          Record.newBuilder()
              .setStoreMessage(
                  StoreMessage.newBuilder()
                      .setId(new MessageId(number, 0).toByteString())
                      .setEnvelope(Envelope.newBuilder().setUser("account" + number % accounts))
                      .setBody(body)
                      .addRecipients(
                          Recipient.newBuilder()
                              .setSeq(1)
                              .setAddress("reader@example.com")
                              .setZone(ZONE)
                              .setDomain("d" + number % domains + ".example"))));
    }
    return entry.build();
  }

  /** Applies an entry. */
  void apply(Entry entry) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    stateMachine.apply(entry, at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  /** Plans and applies claims, and returns the claimed deliveries. */
  List<DeliveryRef> claim() {
    List<ClaimDeliveries> plans = scheduler.plan();
    for (ClaimDeliveries plan : plans) {
      apply(Entry.newBuilder().addRecords(Record.newBuilder().setClaim(plan)).build());
      scheduler.settle(plan);
    }
    return plans.stream().flatMap(plan -> plan.getDeliveriesList().stream()).toList();
  }

  /** Applies an entry that completes deliveries as delivered. */
  void deliver(List<DeliveryRef> claimed) {
    Outcomes.Builder outcomes = Outcomes.newBuilder().setNode(1).setEpoch(EPOCH);
    for (DeliveryRef ref : claimed) {
      outcomes.addOutcomes(
          Outcome.newBuilder()
              .setId(ref.getId())
              .setSeq(ref.getSeq())
              .setKind(OutcomeKind.DELIVERED));
    }
    apply(Entry.newBuilder().addRecords(Record.newBuilder().setOutcomes(outcomes)).build());
  }

  /** Returns the number of queued and claimed deliveries. */
  long open() {
    return stateMachine.counters().zones().values().stream()
        .mapToLong(depth -> depth.queued() + depth.claimed())
        .sum();
  }

  @Override
  public void close() throws IOException {
    store.close();
    memory.close();
    try (Stream<Path> left = Files.walk(directory)) {
      for (Path path : left.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
