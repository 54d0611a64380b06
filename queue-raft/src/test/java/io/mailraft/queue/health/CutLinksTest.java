package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.HealthReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes that exchange their reports over a network that can lose requests. */
class CutLinksTest {
  private static final Set<String> NODES = new TreeSet<>(Set.of("n1", "n2", "n3"));
  private static final String CUT = "connections fail between n1 and n2, although these nodes run";

  private record Direction(String from, String to) {}

  private record LostRequest(Direction direction, CompletableFuture<HealthReport> answer) {}

  private final Map<String, HealthReports> reports = new TreeMap<>();
  private final Map<String, CutLinks> detectors = new TreeMap<>();
  private final Set<Direction> blocked = new HashSet<>();
  private final Map<Direction, OptionalLong> answered = new HashMap<>();

  /** Directions in which requests for reports wait behind mail, whose answers arrive. */
  private final Set<Direction> congested = new HashSet<>();

  private final List<LostRequest> lost = new ArrayList<>();
  private final Map<String, String> faults = new TreeMap<>();
  private final Set<String> everSick = new TreeSet<>();
  private long nanos = Long.MAX_VALUE - Duration.ofSeconds(20).toNanos();

  @BeforeEach
  void start() {
    NODES.forEach(this::startNode);
    run(5);
  }

  private void startNode(String node) {
    HealthReports own = new HealthReports(to -> request(new Direction(node, to)), () -> nanos);
    reports.put(node, own);
    detectors.put(
        node,
        new CutLinks(
            node,
            () -> NODES,
            own,
            to -> answered.getOrDefault(new Direction(node, to), OptionalLong.empty()),
            () -> nanos));
  }

  private CompletableFuture<HealthReport> request(Direction direction) {
    CompletableFuture<HealthReport> answer = new CompletableFuture<>();
    if (blocked.contains(direction) || congested.contains(direction)) {
      lost.add(new LostRequest(direction, answer));
    } else {
      answered.put(direction, OptionalLong.of(nanos));
      answer.complete(
          HealthReport.newBuilder().putAllReaches(detector(direction.to()).reaches()).build());
    }
    return answer;
  }

  private CutLinks detector(String node) {
    return Objects.requireNonNull(detectors.get(node));
  }

  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      faults.clear();
      congested.forEach(direction -> answered.put(direction, OptionalLong.of(nanos)));
      reports.forEach((node, own) -> {
        nanos += Duration.ofSeconds(1).toNanos() / NODES.size() + 1;
        detector(node).check().ifPresent(text -> faults.put(node, text));
        own.refresh(NODES);
      });
      everSick.addAll(faults.keySet());
    }
  }

  private void cut(String one, String other) {
    blocked.add(new Direction(one, other));
    blocked.add(new Direction(other, one));
  }

  private void repair(String one, String other) {
    blocked.removeAll(Set.of(new Direction(one, other), new Direction(other, one)));
    lost.stream()
        .filter(request -> !blocked.contains(request.direction()))
        .forEach(
            request -> request.answer().completeExceptionally(new IllegalStateException("reset")));
  }

  @Test
  void i14_both_ends_name_a_cut_link_until_it_has_worked_for_some_time() {
    cut("n1", "n2");
    run(10);
    assertThat(faults).isEqualTo(Map.of("n1", CUT, "n2", CUT));
    assertThat(detector("n1").isCut("n2")).isTrue();
    assertThat(detector("n1").isCut("n3")).isFalse();

    repair("n1", "n2");
    run(3);
    assertThat(faults).containsOnlyKeys("n1", "n2");
    run(5);
    assertThat(faults).isEmpty();
    assertThat(everSick).containsExactly("n1", "n2");
  }

  @Test
  void i14_both_ends_name_a_link_on_which_only_one_of_them_can_connect() {
    blocked.add(new Direction("n1", "n2"));
    run(10);
    assertThat(faults).isEqualTo(Map.of("n1", CUT, "n2", CUT));
  }

  @Test
  void i14_a_congested_link_is_not_cut() {
    congested.add(new Direction("n1", "n2"));
    run(30);
    assertThat(everSick).isEmpty();
  }

  @Test
  void i14_only_the_node_that_nobody_can_call_is_sick() {
    blocked.addAll(Set.of(new Direction("n1", "n2"), new Direction("n3", "n2")));
    run(30);
    assertThat(everSick).containsExactly("n2");
  }

  @Test
  void i14_a_node_that_can_call_nobody_makes_the_others_not_sick() {
    blocked.addAll(Set.of(new Direction("n2", "n1"), new Direction("n2", "n3")));
    run(30);
    assertThat(everSick).isEmpty();
  }

  @Test
  void i14_a_node_that_goes_down_and_is_reconnected_unevenly_makes_nobody_sick() {
    cut("n1", "n2");
    run(3);
    cut("n3", "n2");
    run(30);
    startNode("n2");
    repair("n3", "n2");
    run(8);
    repair("n1", "n2");
    run(30);
    assertThat(everSick).isEmpty();
  }

  @Test
  void i14_a_link_that_is_cut_since_the_start_of_a_node_is_found() {
    cut("n1", "n2");
    cut("n3", "n2");
    run(30);
    startNode("n2");
    repair("n3", "n2");
    run(15);
    assertThat(faults).isEqualTo(Map.of("n1", CUT, "n2", CUT));
  }

  @Test
  void i14_the_fault_ends_if_the_other_end_goes_down() {
    cut("n1", "n2");
    run(10);
    cut("n3", "n2");
    run(12);
    assertThat(faults).isEmpty();
  }
}
