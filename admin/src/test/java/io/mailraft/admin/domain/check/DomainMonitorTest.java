package io.mailraft.admin.domain.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.ZoneData;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Daily checks of the domains that send mail. */
@InTier(Tier.CLUSTER)
class DomainMonitorTest {
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("192.0.2.10");
  private static final String GAUGE = "mailraft.domain.checks.failed";

  private static final class IdleHost implements Queue.Host {
    @Override
    public void onAssignment(NodeAssignment assignment) {
      // Nothing to apply.
    }

    @Override
    public boolean isAssignmentApplied() {
      return true;
    }

    @Override
    public CompletableFuture<Explained> explain(Explain question) {
      return CompletableFuture.completedFuture(Explained.getDefaultInstance());
    }
  }

  private static List<StreamPage.Item> read(EventStream stream) throws Exception {
    return stream.next(10, Duration.ofMillis(50)).events();
  }

  @Test
  void a_domain_in_use_is_checked_daily_and_a_failure_is_an_event(@TempDir Path directory)
      throws Exception {
    AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    AtomicReference<DnsLookups> dns = new AtomicReference<>(ZoneData.of(""));
    DomainCheck check =
        new DomainCheck(
            dns::get,
            domain ->
                BlockedCheck.direct(
                    domain,
                    domain.equals("relayed.example")
                        ? List.of()
                        : List.of(
                            new SenderSource("node: n1", ADDRESS, "mail.example.com", "default")),
                    List.of(DkimCheckTest.newKey(KeyAlgorithm.RSA))));
    SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    try (Queue queue = LoneQueue.open(directory)) {
      DomainMonitor monitor =
          new DomainMonitor(
              check,
              new HeloNames("n1", "mail.example.com", queue.entries()),
              queue,
              now::get,
              metrics);
      queue.start(_ -> {}, new IdleHost());
      QueueCluster.awaitStart(queue);
      try (EventStream stream = queue.history().follow(EventCursor.parse("0"))) {
        monitor.onUse("example.com");
        monitor.onUse("relayed.example");
        monitor.round();
        monitor.round();
        assertThat(read(stream))
            .singleElement()
            .satisfies(item -> {
              AddClusterEvent event = item.event().what().getCluster();
              assertThat(event.getKind()).isEqualTo(ClusterEventKind.DOMAIN_CHECK_FAILED);
              assertThat(event.getDomain()).isEqualTo("example.com");
              assertThat(event.getText()).contains("SPF: example.com has no SPF record");
            });
        assertThat(metrics.get(GAUGE).gauge().value()).isEqualTo(1);
        now.set(Instant.now().plus(Duration.ofHours(25)));
        monitor.round();
        assertThat(read(stream)).hasSize(1);

        monitor.onChecked("example.com", check.check("example.com", Optional.empty()));
        assertThat(monitor.failed(10)).containsExactly("example.com");
        dns.set((name, _) -> {
          throw new DnsFailureException("no answer for " + name);
        });
        assertThat(DomainCheck.failed(check.check("example.com", Optional.empty()))).isFalse();
        monitor.round();
        assertThat(monitor.failed(10)).as("without name servers").containsExactly("example.com");
        monitor.onChecked("example.com", List.of());
        assertThat(monitor.failed(10)).isEmpty();
      }
    }
  }
}
