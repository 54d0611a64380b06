package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.Rows;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.demo.cluster.Await;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.peer.PeerException;
import io.mailraft.queue.peer.ReplicaService;
import io.mailraft.queue.remote.RemoteGroup;
import io.mailraft.queue.remote.ReplicaReads;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Reads of a shard from two replicas, which are in this process and have the same message. */
class RemoteGroupTest {
  private static final int CHUNKS = 3;

  /** More rows than an answer can have. */
  private static final int MESSAGES = 5_000;

  private final Map<String, Replica> replicas = new LinkedHashMap<>();
  private final TrafficHistory traffic = new TrafficHistory();
  private final RemoteGroup remote;

  /** Replica that can be unreachable. */
  private static final class Replica implements ReplicaService {
    private final StoredContent stored = new StoredContent(CHUNKS);
    private final ReplicaReads reads =
        new ReplicaReads(List.of(stored.group(), stored.group()), List.of(stored.shard()));
    private volatile boolean down;
    private final AtomicInteger calls = new AtomicInteger();

    Replica() throws Exception {}

    @Override
    public CompletableFuture<Rows> read(int group, ReadRows request) {
      calls.incrementAndGet();
      return down
          ? CompletableFuture.failedFuture(new PeerException("connection lost"))
          : reads.read(group, request);
    }

    @Override
    public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
      return down
          ? CompletableFuture.failedFuture(new PeerException("connection lost"))
          : reads.status(group, request);
    }

    /** Stores messages with one recipient each. */
    void store(int messages) throws Exception {
      CompletableFuture<?> last = CompletableFuture.completedFuture(null);
      for (int i = 1; i <= messages; i++) {
        last =
            stored
                .group()
                .propose(
                    Record.newBuilder()
                        .setStoreMessage(
                            StoreMessage.newBuilder()
                                .setId(new MessageId(1_000_000 + i, 0).toByteString())
                                .addRecipients(
                                    Recipient.newBuilder()
                                        .setSeq(1)
                                        .setZone("z")
                                        .setDomain("d" + i % 7 + ".example")))
                        .build());
      }
      last.get(60, TimeUnit.SECONDS);
    }
  }

  RemoteGroupTest() throws Exception {
    replicas.put("n1", new Replica());
    replicas.put("n2", new Replica());
    remote =
        new RemoteGroup(
            1,
            "shard-0",
            () -> List.copyOf(replicas.keySet()),
            replicas::get,
            (record, level) -> record,
            traffic,
            new PeriodicTasks());
  }

  @AfterEach
  void close() {
    remote.close();
    replicas.values().forEach(replica -> replica.stored.close());
  }

  private Replica replica(String node) {
    return java.util.Objects.requireNonNull(replicas.get(node));
  }

  private static List<String> rows(ReadView view, boolean descending, int limit) {
    List<String> rows = new ArrayList<>();
    ReadView.Visitor visitor =
        (key, value) -> {
          rows.add(HexFormat.of().formatHex(key) + "=" + HexFormat.of().formatHex(value));
          return rows.size() < limit;
        };
    byte[] end = {(byte) 0xff};
    if (descending) {
      view.scanDown(ShardKeys.MESSAGE, ShardKeys.FIRST, end, visitor);
    } else {
      view.scan(ShardKeys.MESSAGE, ShardKeys.FIRST, end, visitor);
    }
    return rows;
  }

  @Test
  void scans_of_any_length_return_the_rows_of_the_replica_in_order() throws Exception {
    replica("n1").store(MESSAGES);
    ReadView local = replica("n1").stored.group().view();
    for (boolean descending : new boolean[] {false, true}) {
      for (int limit : new int[] {1, 32, 33, 2_500, Integer.MAX_VALUE}) {
        List<String> found = rows(remote.view(), descending, limit);
        assertThat(found).isEqualTo(rows(local, descending, limit));
        assertThat(found).hasSize(Math.min(limit, MESSAGES + 1));
      }
    }
  }

  @Test
  void a_table_that_the_version_of_the_replica_does_not_have_is_empty() {
    Table added = new Table("added", Table.Removal.ANY, false);
    List<byte[]> keys = new ArrayList<>();
    remote.view().scan(added, ShardKeys.FIRST, new byte[] {-1}, (key, _) -> keys.add(key));
    assertThat(keys).isEmpty();
    assertThat(remote.view().get(added, new byte[] {1})).isEmpty();
  }

  @Test
  void announced_rows_need_few_calls() throws Exception {
    replica("n1").store(MESSAGES);
    ReadView view = remote.view();
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i <= MESSAGES; i++) {
      keys.add(ShardKeys.message(new MessageId(1_000_000 + i, 0)));
    }
    int before = replica("n1").calls.get();
    view.prefetch(ShardKeys.MESSAGE, keys);
    assertThat(view.get(ShardKeys.MESSAGE, keys.getFirst())).isEmpty();
    for (byte[] key : keys.subList(1, keys.size())) {
      assertThat(view.get(ShardKeys.MESSAGE, key)).isPresent();
    }
    assertThat(replica("n1").calls.get() - before).isLessThan(10);
  }

  @Test
  void i2_damaged_content_stops_its_replica_and_comes_from_another_one() {
    StoredContent damaged = replica("n1").stored;
    Shard shard = shard();
    assertThat(shard.body(damaged.id(), 0).flatMap(Chunk::content)).hasValue(damaged.chunk(0));
    damaged.flip(1);
    assertThat(shard.body(damaged.id(), 1).flatMap(Chunk::content)).hasValue(damaged.chunk(1));
    assertThat(damaged.takeStopReason()).get().isInstanceOf(CorruptStoreException.class);
    assertThat(replica("n2").stored.takeStopReason()).isEmpty();
  }

  @Test
  void i2_missing_content_stops_its_replica_and_comes_from_another_one() {
    StoredContent damaged = replica("n1").stored;
    damaged.lose(2);
    assertThat(shard().body(damaged.id(), 2).flatMap(Chunk::content)).hasValue(damaged.chunk(2));
    assertThat(damaged.takeStopReason()).get().isInstanceOf(CorruptStoreException.class);
  }

  /** Returns a shard without a local replica. */
  private Shard shard() {
    Shard shard = StoredContent.newShard();
    shard.bind(remote, remote);
    return shard;
  }

  @Test
  void another_replica_is_read_only_when_it_has_applied_what_was_read_before() throws Exception {
    replica("n1").store(1);
    assertThat(rows(remote.view(), false, 10)).hasSize(2);
    replica("n1").down = true;
    CompletableFuture<List<String>> read =
        CompletableFuture.supplyAsync(
            () -> rows(remote.view(), false, 10), task -> Thread.ofVirtual().start(task));
    int before = replica("n2").calls.get();
    Await.until(Duration.ofSeconds(60), "read of n2", () -> replica("n2").calls.get() > before);
    assertThat(read).isNotDone();
    replica("n2").store(1);
    assertThat(read.get(60, TimeUnit.SECONDS)).hasSize(2);
  }

  @Test
  void a_future_completes_when_the_replica_has_applied_the_entry() throws Exception {
    remote.start();
    long next = replica("n1").stored.group().applied().index() + 1;
    CompletableFuture<AppliedPosition> applied = remote.awaitApplied(next);
    assertThat(remote.awaitApplied(next - 1).get(60, TimeUnit.SECONDS).index()).isEqualTo(next - 1);
    assertThat(applied).isNotDone();
    replica("n1").store(1);
    assertThat(applied.get(60, TimeUnit.SECONDS).index()).isEqualTo(next);
  }

  @Test
  void results_are_counted_once_with_any_replica() throws Exception {
    remote.start();
    Await.until(Duration.ofSeconds(60), "first status", () -> traffic.countedIndex(0) > 0);
    assertThat(traffic.sinceMillis()).isPositive();
    replica("n1").store(5);
    Await.until(Duration.ofSeconds(60), "results", () -> accepted() == 5);
    replica("n2").store(8);
    replica("n1").down = true;
    long last = replica("n2").stored.group().applied().index();
    Await.until(Duration.ofSeconds(60), "status", () -> traffic.countedIndex(0) == last);
    // What the second replica applied before it was asked is missing, and its minute is marked.
    assertThat(accepted()).isEqualTo(5);
    assertThat(traffic.minutes(Optional.of("z"), 0, 1).getFirst().incomplete()).isTrue();
    replica("n2").store(10); // The first 8 are known.
    Await.until(Duration.ofSeconds(60), "results", () -> accepted() == 7);
  }

  private long accepted() {
    return traffic.minutes(Optional.of("z"), 0, 1).getFirst().accepted();
  }

  @Test
  void a_replica_that_falls_behind_does_not_delay_the_futures_for_long() throws Exception {
    remote.start();
    long next = replica("n1").stored.group().applied().index() + 1;
    replica("n2").store(1);
    assertThat(remote.awaitApplied(next).get(60, TimeUnit.SECONDS).index()).isEqualTo(next);
  }

  @Test
  void a_frozen_state_does_not_change_and_ends_with_its_replica() throws Exception {
    try (Store.Frozen state = remote.freeze()) {
      replica("n1").store(3);
      assertThat(rows(state, false, 10)).hasSize(1);
      assertThat(rows(remote.view(), false, 10)).hasSize(4);
      replica("n1").down = true;
      assertThatThrownBy(() -> rows(state, false, 10)).hasMessageContaining("n1");
    }
  }

  @Test
  void a_node_without_a_replica_refuses_reads() {
    ReplicaReads reads = new ReplicaReads(List.of(remote, remote), List.of(shard()));
    assertThat(reads.read(1, ReadRows.getDefaultInstance()))
        .failsWithin(Duration.ofSeconds(60))
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("no replica of shard-0");
  }
}
