package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthReport;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class HealthReportsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong millis = new AtomicLong(1000);
  private final AtomicReference<Optional<String>> disk = new AtomicReference<>(Optional.of("full"));
  private final NodeFaults faults = new NodeFaults(() -> Instant.ofEpochMilli(millis.get()));
  private final List<CompletableFuture<HealthReport>> requests = new ArrayList<>();
  private final HealthReports reports = new HealthReports(this::request, nanos::get);

  HealthReportsTest() {
    faults.watch(FaultCause.DISK_FULL, disk::get);
  }

  private CompletableFuture<HealthReport> request(String node) {
    requests.add(new CompletableFuture<>());
    return requests.getLast();
  }

  private void exchange() {
    faults.check();
    reports.refresh(Set.of("n2"));
    requests.getLast().complete(faults.report());
  }

  @Test
  void a_zone_has_no_source_if_all_nodes_that_answer_report_it() {
    List<String> nodes = List.of("n2", "n3");
    assertThat(reports.haveNoSource(nodes, "bulk")).isFalse();
    faults.reportZonesWithoutSource(() -> Set.of("bulk"));
    exchange();
    assertThat(reports.haveNoSource(nodes, "bulk")).isTrue();
    assertThat(reports.haveNoSource(nodes, "codes")).isFalse();

    reports.refresh(Set.copyOf(nodes));
    requests.get(1).complete(faults.report());
    requests.get(2).complete(HealthReport.getDefaultInstance());
    assertThat(reports.haveNoSource(nodes, "bulk")).isFalse();
  }

  @Test
  void failed_connections_count_for_their_zone_and_failed_lookups_for_all() {
    Set<String> zones = Set.of("bulk", "partner");
    faults.watch(FaultCause.NO_CONNECTIONS, () -> Optional.of("refused"));
    faults.reportZonesWithoutConnections(() -> Set.of("partner"));
    exchange();
    assertThat(reports.unreachedZones("n2", zones)).containsExactly("partner");
    assertThat(reports.unreachedZones("n3", zones)).isEmpty();

    faults.watch(FaultCause.NO_DNS, () -> Optional.of("silent"));
    exchange();
    assertThat(reports.unreachedZones("n2", zones)).isEqualTo(zones);
  }

  @Test
  void a_fault_keeps_its_start_while_its_detail_changes_and_ends_with_its_cause() {
    exchange();
    millis.set(2000);
    disk.set(Optional.of("fuller"));
    exchange();
    assertThat(reports.faults("n2")).extracting(Fault::getDetail).containsExactly("fuller");
    assertThat(reports.faults("n2")).extracting(Fault::getSinceMillis).containsExactly(1000L);

    disk.set(Optional.empty());
    exchange();
    assertThat(reports.has("n2", FaultCause.DISK_FULL)).isFalse();
  }

  @Test
  void a_silent_node_gets_one_request_and_its_last_report_expires() {
    exchange();
    reports.refresh(Set.of("n2"));
    reports.refresh(Set.of("n2"));
    assertThat(requests).hasSize(2);
    assertThat(reports.has("n2", FaultCause.DISK_FULL)).isTrue();

    nanos.addAndGet(HealthReports.AGE_MAX.toNanos());
    assertThat(reports.of("n2")).isEmpty();
  }

  @Test
  void i14_the_fault_that_has_stopped_a_node_stays_until_the_node_runs_again() {
    disk.set(Optional.empty());
    reports.refresh(Set.of("n2"));
    nanos.incrementAndGet();
    Fault fault = FaultCause.STORAGE_FAILED.fault("read-only", 1000);
    reports.onStopping("n2", fault);
    requests.getLast().complete(faults.report());
    assertThat(reports.faults("n2")).as("after an older answer").containsExactly(fault);

    nanos.addAndGet(10 * HealthReports.AGE_MAX.toNanos());
    reports.refresh(Set.of("n2"));
    requests.getLast().completeExceptionally(new IOException("connection refused"));
    assertThat(reports.faults("n2")).as("while the node is down").containsExactly(fault);

    exchange();
    assertThat(reports.faults("n2")).isEmpty();
  }

  @Test
  void a_detector_that_fails_does_not_stop_the_others() {
    Queue<String> silent = new ArrayDeque<>(List.of("silent"));
    faults.watch(FaultCause.NO_DNS, () -> Optional.of(silent.element()));
    faults.check();
    disk.set(Optional.empty());
    silent.clear();

    assertThatThrownBy(faults::check).isInstanceOf(NoSuchElementException.class);

    assertThat(faults.has(FaultCause.DISK_FULL)).isFalse();
    assertThat(faults.has(FaultCause.NO_DNS)).isTrue();
  }
}
