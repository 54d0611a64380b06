package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LaneMemoryTest {
  private static final long BYTES_MAX = 100_000;
  private static final long LATER = 1_000_000;

  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final Counters counters = stateMachine.counters();
  private final LocalGroup group = new LocalGroup(stateMachine);
  private final LaneMemory memory = new LaneMemory(counters, () -> BYTES_MAX);

  @AfterEach
  void stop() {
    group.close();
  }

  private void submit(Record.Builder record) {
    // With a completed future, the reserved memory is free again before the next proposal.
    memory
        .propose(
            record.build(), each -> CompletableFuture.completedFuture(group.propose(each).join()))
        .join();
  }

  private void store(int number, int firstDomain, int domains, long sendAtMillis) {
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(new MessageId(number, 0).toByteString())
            .setEnvelope(Envelope.newBuilder().setSendAtMillis(sendAtMillis));
    for (int i = 0; i < domains; i++) {
      String domain = "d" + (firstDomain + i) + ".example";
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(i + 1)
              .setAddress("a@" + domain)
              .setZone("default")
              .setDomain(domain));
    }
    submit(Record.newBuilder().setStoreMessage(message));
  }

  private static Record.Builder operation(OperationKind kind, int message, int deliveries) {
    DeliveryOperation.Builder operation = DeliveryOperation.newBuilder().setKind(kind);
    for (int seq = 1; seq <= deliveries; seq++) {
      operation.addDeliveries(
          DeliveryRef.newBuilder().setId(new MessageId(message, 0).toByteString()).setSeq(seq));
    }
    return Record.newBuilder().setOperation(operation);
  }

  @Test
  void i9_domains_of_scheduled_mail_use_no_memory() {
    store(1, 0, 1000, LATER);
    store(2, 0, 1000, LATER);
    assertThat(counters.lanes()).isEmpty();
    counters.load(group.view());
    assertThat(counters.lanes()).isEmpty();
    assertThat(counters.lane(new Lane("default", "d7.example"), group.view()))
        .isEqualTo(new DeliveryCounts(0, 0, 2, 0));
  }

  @Test
  void lanes_of_several_scans_are_visited_once() {
    int domains = ShardReader.LANES_PER_SCAN + 1;
    store(1, 0, domains, LATER);
    List<Lane> visited = new ArrayList<>();
    new ShardReader(group.view()).forEachDomain((lane, _) -> visited.add(lane));
    assertThat(visited).hasSize(domains);
    assertThat(new HashSet<>(visited)).hasSize(domains);
  }

  @Test
  void i9_mail_for_further_domains_is_refused_while_their_memory_is_used_up() {
    store(1, 5000, 1, LATER);
    store(2, 0, 1000, 0);
    assertThatThrownBy(() -> store(3, 1000, 1, 0)).hasCauseInstanceOf(BusyException.class);
    assertThatThrownBy(() -> submit(operation(OperationKind.RETRY, 1, 1)))
        .hasCauseInstanceOf(BusyException.class);
    store(4, 7, 1, 0);
    submit(operation(OperationKind.CANCEL, 2, 1000));
    store(3, 1000, 1, 0);
    assertThat(counters.lanes()).hasSize(2);
  }

  @Test
  void i9_due_deliveries_wait_until_there_is_memory_for_their_domains() {
    store(1, 0, 5000, LATER);
    AtomicLong bytesMax = new AtomicLong(BYTES_MAX);
    AtomicInteger checks = new AtomicInteger();
    ShardSettings settings =
        new ShardSettings(
            Duration.ZERO,
            Duration.ofMinutes(1),
            Duration.ZERO,
            () -> 1 << 20,
            Optional::empty,
            Optional::empty,
            () -> {
              checks.incrementAndGet();
              return bytesMax.get();
            },
            node -> Set.of(),
            account -> 1,
            () -> AccountDirectory.NONE,
            Optional::empty,
            () -> 1);
    ClusterState control = new ClusterState(1, Map.of(), new ClusterDocument(0, "", "", 0));
    try (ShardLeader leader =
        new ShardLeader(
            group,
            stateMachine,
            settings,
            InstantSource.system(),
            1,
            () -> 0,
            () -> control,
            new PeriodicTasks())) {
      leader.start();
      await(() -> checks.get() > 3 || counters.lanes().size() == 5000);
      assertThat(counters.lanes().size()).isEqualTo(1000);
      bytesMax.set(Long.MAX_VALUE);
      await(() -> counters.lanes().size() == 5000);
    }
  }

  private static void await(BooleanSupplier condition) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - end).as("time left").isNegative();
      LockSupport.parkNanos(1_000_000);
    }
  }
}
