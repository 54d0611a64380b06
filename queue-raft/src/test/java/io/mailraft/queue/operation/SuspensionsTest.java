package io.mailraft.queue.operation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Suspended domains, sites and accounts, from the suspension to the claims. */
@Tag("slow")
class SuspensionsTest {
  private static final SuspensionTarget ACCOUNT = new SuspensionTarget(Kind.ACCOUNT, "shop");
  private static final SuspensionTarget DOMAIN = new SuspensionTarget(Kind.DOMAIN, "a.example");
  private static final SuspensionTarget SITE = new SuspensionTarget(Kind.SITE, "*.mx.example");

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
    QueueCluster.await("delivery of " + id, () -> cluster.deliveredTimes(id, 1) == 1);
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
      assertThatThrownBy(() -> cluster.queue("n1").charge("shop", Set.of(), 1))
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

      assertThat(queue.suspensions().resume(ACCOUNT, "ann", "settled")).isTrue();
      awaitDelivered(cluster, ofAccount);
      assertThat(cluster.deliveredTimes(toDomain, 1)).isZero();
      assertThat(queue.suspensions().resume(DOMAIN, "ann", "settled")).isTrue();
      assertThat(queue.suspensions().resume(DOMAIN, "ann", "settled")).isFalse();
      awaitDelivered(cluster, toDomain);
    }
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
      assertThat(suspensions.resume(DOMAIN, "ann", "settled")).isTrue();
      assertThat(
              suspensions.resume(
                  new SuspensionTarget(Kind.ACCOUNT, "a".repeat(99) + 0), "ann", "settled"))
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
      QueueCluster.await(
          "the end of all suspensions",
          () ->
              queue.suspensions().active().isEmpty() && queue.suspensions().find(DOMAIN).isEmpty());
      awaitDelivered(cluster, submit(queue, "", "a.example"));
    }
  }
}
