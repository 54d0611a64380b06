package io.mailraft.queue.operation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Suspended zones, domains, sites and accounts, from the suspension to the claims. */
@InTier(Tier.CLUSTER)
class SuspensionsTest {
  private static final SuspensionTarget ACCOUNT = new SuspensionTarget(Kind.ACCOUNT, "shop");
  private static final SuspensionTarget DOMAIN = new SuspensionTarget(Kind.DOMAIN, "a.example");
  private static final SuspensionTarget SITE = new SuspensionTarget(Kind.RECEIVER, "*.mx.example");

  private static final SuspensionTarget ZONE = new SuspensionTarget(Kind.ZONE, "bulk");

  @TempDir private Path directory;

  private static MessageId submit(Queue queue, String account, String domain) throws Exception {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap(QueueCluster.body(10)));
      return upload.commit(
          Envelope.newBuilder().setUser(account).build(),
          List.of(
              Recipient.newBuilder()
                  .setSeq(1)
                  .setAddress("x@" + domain)
                  .setZone("default")
                  .setDomain(domain)
                  .build()));
    }
  }

  private static void awaitDelivered(QueueCluster cluster, MessageId id) {
    TestTimeout.await("delivery of " + id, () -> cluster.deliveredTimes(id, 1) == 1);
  }

  @Test
  void i10_suspended_mail_waits_until_it_is_resumed() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      Suspensions suspensions = cluster.queue("n1").suspensions();
      assertThat(suspensions.suspend(DOMAIN, "ann", "asked", 0)).isTrue();
      assertThat(suspensions.suspend(DOMAIN, "bob", "again", 0)).isFalse();
      assertThat(suspensions.suspend(ACCOUNT, "ann", "complaints", 0)).isTrue();
      assertThatThrownBy(() -> cluster.queue("n1").charge("shop", Set.of(), 1, 1))
          .isInstanceOfSatisfying(
              QueueException.class,
              refused -> assertThat(refused.reason()).isEqualTo(Reason.SUSPENDED));

      cluster.stop("n1");
      cluster.startAll();
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      Queue queue = cluster.queue("n1");
      assertThat(queue.suspensions().active()).containsOnlyKeys(DOMAIN, ACCOUNT);
      MessageId toDomain = submit(queue, "", "a.example");
      MessageId ofAccount = submit(queue, "shop", "b.example");
      MessageId other = submit(queue, "", "b.example");
      awaitDelivered(cluster, other);
      assertThat(cluster.deliveredTimes(toDomain, 1)).isZero();
      assertThat(cluster.deliveredTimes(ofAccount, 1)).isZero();

      assertThat(queue.suspensions().resume(ACCOUNT)).isTrue();
      awaitDelivered(cluster, ofAccount);
      assertThat(cluster.deliveredTimes(toDomain, 1)).isZero();
      assertThat(queue.suspensions().resume(DOMAIN)).isTrue();
      assertThat(queue.suspensions().resume(DOMAIN)).isFalse();
      awaitDelivered(cluster, toDomain);
    }
  }

  @Test
  void i10_the_first_suspension_of_a_zone_is_kept_through_a_restart_until_it_is_resumed()
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      Suspensions suspensions = cluster.queue("n1").suspensions();
      long before = cluster.now().toEpochMilli();
      assertThat(suspensions.suspend(ZONE, "ann", "complaints", 0)).isTrue();
      Suspension first = suspensions.find(ZONE).orElseThrow();
      assertThat(first).isEqualTo(new Suspension("ann", "complaints", first.stampMillis()));
      assertThat(first.stampMillis()).isBetween(before, cluster.now().toEpochMilli());
      assertThat(suspensions.suspend(ZONE, "bob", "other", 0)).isFalse();

      cluster.stop("n1");
      cluster.startAll();
      suspensions = cluster.queue("n1").suspensions();
      assertThat(suspensions.active()).isEqualTo(Map.of(ZONE, first));
      assertThat(suspensions.resume(ZONE)).isTrue();
      assertThat(suspensions.resume(ZONE)).isFalse();
      assertThat(cluster.queue("n1").entries().all(SuspendedTargets.NAMESPACE, "")).isEmpty();
    }
  }

  @Test
  void i10_a_change_through_one_node_follows_that_through_another_one() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      for (int i = 0; i < 30; i++) {
        Suspensions one = cluster.queue("n" + (1 + i % 3)).suspensions();
        Suspensions other = cluster.queue("n" + (1 + (i + 1) % 3)).suspensions();
        assertThat(one.suspend(ZONE, "ann", "asked", 0)).isTrue();
        assertThat(other.resume(ZONE)).isTrue();
        assertThat(one.suspend(ZONE, "ann", "again", 0)).isTrue();
        assertThat(other.resume(ZONE)).isTrue();
      }
    }
  }

  @Test
  void i10_the_end_of_an_old_suspension_does_not_end_a_new_one_of_the_target() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      Suspension over = new Suspension("ann", "old", 1, 2, 0, "");
      ControlStateMachine earlier =
          stateWith(Map.of(ZONE, over, ACCOUNT, over, DOMAIN, over.ended(2)));
      for (SuspensionTarget target : List.of(ZONE, ACCOUNT, DOMAIN)) {
        assertThat(queue.suspensions().suspend(target, "bob", "new", 0)).isTrue();
      }

      new Suspensions(earlier, queue.entries(), cluster::now).tidyIfLeading();

      assertThat(queue.entries().all(SuspendedTargets.NAMESPACE, ""))
          .hasSize(3)
          .allMatch(row -> row.value().isActive());
    }
  }

  private static ControlStateMachine stateWith(Map<SuspensionTarget, Suspension> suspensions) {
    ControlStateMachine control = new ControlStateMachine();
    MemoryStore store = new MemoryStore(control.tables());
    control.load(store);
    WriteEntries.Builder write = WriteEntries.newBuilder();
    suspensions.forEach((target, suspension) ->
        write.addChanges(SuspendedTargets.NAMESPACE.put(target.key(), suspension, 0)));
    AppliedPosition at = new AppliedPosition(1, 1, 1);
    Batch batch = store.begin();
    var _ =
        control.apply(
            Entry.newBuilder().addRecords(Record.newBuilder().setWriteEntries(write)).build(),
            at,
            batch);
    store.commit(batch, at);
    control.applied(at);
    assertThat(control.current().targets().all()).isEqualTo(suspensions);
    return control;
  }

  @Test
  void i13_zones_and_other_targets_have_separate_limits() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      Queue queue = cluster.queue("n1");
      Suspensions suspensions = queue.suspensions();
      Suspension active = new Suspension("ann", "test", 1);
      store(queue, Kind.ZONE, Suspensions.ZONES_MAX - 1, active);
      store(
          queue,
          Kind.DOMAIN,
          Suspensions.TARGETS_MAX - 1,
          active.ended(cluster.now().toEpochMilli()));

      assertThat(suspensions.suspend(DOMAIN, "ann", "test", 0)).isTrue();
      assertThatThrownBy(() -> suspensions.suspend(ACCOUNT, "ann", "test", 0))
          .hasMessageStartingWith("limit of 20000 suspensions reached");
      assertThat(suspensions.suspend(ZONE, "ann", "test", 0)).isTrue();
      assertThatThrownBy(
              () -> suspensions.suspend(new SuspensionTarget(Kind.ZONE, "more"), "ann", "test", 0))
          .hasMessage("limit of suspended zones reached: 10000; resume a zone first");
    }
  }

  private static void store(Queue queue, Kind kind, int count, Suspension suspension)
      throws QueueException {
    queue
        .entries()
        .overwrite(
            IntStream.range(0, count)
                .mapToObj(n -> new SuspensionTarget(kind, "t" + n).key())
                .map(key -> SuspendedTargets.NAMESPACE.put(key, suspension, 0))
                .toList());
  }

  @Test
  void i13_the_texts_of_active_suspensions_have_a_limit() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      Suspensions suspensions = cluster.queue("n1").suspensions();
      String reason = "r".repeat(700);
      assertThat(suspensions.suspend(DOMAIN, "ann", reason, 0)).isTrue();
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 1_000; i++) {
                  SuspensionTarget account = new SuspensionTarget(Kind.ACCOUNT, "a".repeat(99) + i);
                  suspensions.suspend(account, "a".repeat(200), reason, 0);
                }
              })
          .hasMessageContaining("1000000 characters");
      assertThat(suspensions.suspend(new SuspensionTarget(Kind.ZONE, "default"), "ann", "asked", 0))
          .isTrue();
      assertThat(suspensions.resume(DOMAIN)).isTrue();
      assertThat(suspensions.resume(new SuspensionTarget(Kind.ACCOUNT, "a".repeat(99) + 0)))
          .isTrue();
      assertThat(suspensions.suspend(ACCOUNT, "ann", "complaints", 0)).isTrue();
    }
  }

  @Test
  void i10_a_suspension_ends_by_itself_and_that_of_a_site_with_its_domains() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      Queue queue = cluster.queue("n1");
      long end = cluster.now().plus(Duration.ofHours(1)).toEpochMilli();
      SuspensionTarget zone = new SuspensionTarget(Kind.ZONE, "default");
      assertThat(queue.suspensions().suspend(SITE, "ann", "asked", end)).isTrue();
      assertThat(queue.suspensions().suspend(zone, "ann", "asked", end)).isTrue();
      assertThat(queue.cluster().targets().site(List.of("one.mx.example"))).contains(SITE.name());
      assertThat(queue.cluster().targets().site(List.of("one.mx2.example"))).isEmpty();
      queue.suspensions().suspendWithSite("a.example", SITE.name());
      assertThat(queue.suspensions().find(DOMAIN)).isPresent();
      assertThat(queue.suspensions().active()).containsOnlyKeys(zone, SITE);
      cluster.skip(Duration.ofHours(1));
      TestTimeout.await(
          "the end of all suspensions",
          () ->
              queue.suspensions().active().isEmpty() && queue.suspensions().find(DOMAIN).isEmpty());
      awaitDelivered(cluster, submit(queue, "", "a.example"));
    }
  }
}
