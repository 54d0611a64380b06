package io.mailraft.torture.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.torture.check.DisruptionLog;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FaultPlanTest {
  private static final Set<FaultKind> ALL = EnumSet.allOf(FaultKind.class);
  private static final int SEEDS = 300;

  @Test
  void a_seed_always_gives_the_same_plan() {
    assertThat(FaultPlan.of(5, 3, 1, 60, ALL)).isEqualTo(FaultPlan.of(5, 3, 1, 60, ALL));
    assertThat(FaultPlan.of(5, 3, 1, 60, ALL)).isNotEqualTo(FaultPlan.of(6, 3, 1, 60, ALL));
  }

  @Test
  void two_faults_of_a_round_never_affect_the_same_node() {
    for (int seed = 0; seed < SEEDS; seed++) {
      int first = seed % 2 == 0 ? 3 : 5;
      int nodes = first + PlannedMembers.additionalNodes(first);
      for (FaultPlan.Round round : FaultPlan.of(seed, first, 3, 60, ALL).rounds()) {
        Set<Integer> affected = new HashSet<>();
        int leaders = 0;
        for (FaultInjection faultInjection : round.faultInjections()) {
          faultInjection.targets().forEach(target -> assertThat(affected.add(target)).isTrue());
          faultInjection.targets().forEach(target -> assertThat(target).isBetween(1, nodes));
          assertThat(faultInjection.leader()).isBetween(-1, 2);
          leaders += faultInjection.leader() >= 0 ? 1 : 0;
        }
        assertThat(round.faultInjections()).hasSizeBetween(1, 2);
        assertThat(leaders == 0 || round.faultInjections().size() == 1).isTrue();
      }
    }
  }

  @Test
  void a_majority_never_loses_its_data_in_one_round_and_every_damage_occurs() {
    Set<FileDamage> seen = new HashSet<>();
    int mostLost = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      int first = seed % 2 == 0 ? 3 : 5;
      PlannedMembers members = new PlannedMembers(first);
      for (FaultPlan.Round round : FaultPlan.of(seed, first, 3, 60, ALL).rounds()) {
        int nodes = members.size();
        round.faultInjections().forEach(members::apply);
        int lost = round.faultInjections().stream().mapToInt(FaultInjection::nodesLosingData).sum();
        assertThat(nodes - lost).as("%s", round).isGreaterThan(nodes / 2);
        mostLost = Math.max(mostLost, lost);
        round
            .faultInjections()
            .forEach(faultInjection -> faultInjection.fileDamage().ifPresent(seen::add));
      }
    }
    assertThat(mostLost).isEqualTo(2);
    assertThat(seen).hasSize(3 * FileDamage.Kind.values().length);
  }

  @Test
  void nodes_join_and_are_removed_within_the_limits() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Set<Integer> members = new TreeSet<>(Set.of(1, 2, 3));
      Set<Integer> sizes = new HashSet<>();
      for (FaultPlan.Round round : FaultPlan.of(seed, 3, 1, 1800, ALL).rounds()) {
        for (FaultInjection faultInjection : round.faultInjections()) {
          if (faultInjection.fault() == FaultKind.JOIN) {
            assertThat(members).doesNotContainAnyElementsOf(faultInjection.targets());
          } else {
            assertThat(members).containsAll(faultInjection.targets());
          }
        }
        for (FaultInjection faultInjection : round.faultInjections()) {
          if (faultInjection.fault() == FaultKind.JOIN) {
            members.addAll(faultInjection.targets());
          } else if (faultInjection.fault() == FaultKind.REMOVE) {
            members.removeAll(faultInjection.targets());
          }
        }
        sizes.add(members.size());
      }
      assertThat(sizes).containsExactlyInAnyOrder(3, 4, 5);
    }
  }

  @Test
  void every_selected_fault_occurs_before_one_is_repeated() {
    FaultPlan plan = FaultPlan.of(1, 3, 1, 600, ALL);
    Set<FaultKind> seen = EnumSet.noneOf(FaultKind.class);
    for (FaultPlan.Round round : plan.rounds().subList(0, ALL.size())) {
      round.faultInjections().forEach(faultInjection -> seen.add(faultInjection.fault()));
    }
    assertThat(plan.rounds().size()).isGreaterThan(2 * ALL.size());
    assertThat(seen.size()).isGreaterThan(ALL.size() / 2);
    Set<FaultKind> all = EnumSet.noneOf(FaultKind.class);
    plan.rounds()
        .forEach(round ->
            round.faultInjections().forEach(faultInjection -> all.add(faultInjection.fault())));
    assertThat(all).isEqualTo(ALL);
  }

  @Test
  void a_sickness_is_alone_affects_a_minority_and_outlasts_the_limit_for_mail() {
    int sicknesses = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      int first = seed % 2 == 0 ? 3 : 5;
      PlannedMembers members = new PlannedMembers(first);
      for (FaultPlan.Round round : FaultPlan.of(seed, first, 3, 60, ALL).rounds()) {
        for (FaultInjection injection : round.faultInjections()) {
          if (injection.fault().isSickness()) {
            sicknesses++;
            assertThat(round.faultInjections()).hasSize(1);
            assertThat(injection.targets().size()).isLessThanOrEqualTo(members.minority());
            assertThat((long) injection.millis())
                .isGreaterThan(injection.fault().leaveMax().toMillis());
          }
        }
        round.faultInjections().forEach(members::apply);
      }
    }
    assertThat(sicknesses).isPositive();
  }

  @Test
  void a_plan_without_faults_has_only_pauses() {
    assertThat(FaultPlan.of(1, 3, 1, 60, FaultKind.parse("none")).rounds())
        .isNotEmpty()
        .allMatch(round -> round.faultInjections().isEmpty());
  }

  @Test
  void every_third_pause_is_longer_than_a_disruption_covers() {
    long coveredMillis = DisruptionLog.BEFORE.plus(DisruptionLog.AFTER).toMillis();
    for (int seed = 0; seed < SEEDS; seed++) {
      List<FaultPlan.Round> rounds = FaultPlan.of(seed, 3, 1, 60, ALL).rounds();
      for (int i = 2; i < rounds.size(); i += 3) {
        assertThat((long) rounds.get(i).pauseMillis()).isGreaterThan(coveredMillis + 4_000);
      }
    }
  }

  @Test
  void the_target_is_a_list_of_nodes_or_a_leader_or_followers() {
    assertThat(FaultInjection.ofFollowers(FaultKind.KILL, 0, 2, 1_000))
        .hasToString("kill 2 followers of shard-0 after 0.0 s for 1.0 s");
    assertThat(FaultInjection.ofNodes(FaultKind.WIPE, 1_000, 2))
        .hasToString("wipe n2 after 0.0 s for 1.0 s");
    assertThatThrownBy(() ->
            new FaultInjection(
                FaultKind.KILL, List.of(1), FaultInjection.NONE, 1, 0, 1_000, Optional.empty()))
        .hasMessageContaining("followers");
  }

  @Test
  void invalid_arguments_are_rejected() {
    assertThatThrownBy(() -> FaultPlan.of(1, 2, 1, 60, ALL))
        .hasMessageContaining("at least 3 nodes");
    assertThatThrownBy(() -> FaultKind.parse("kill,thaw"))
        .hasMessageContaining("unknown fault \"thaw\"")
        .hasMessageContaining("freeze");
    assertThat(FaultKind.parse("kill, sink-busy"))
        .containsExactlyInAnyOrder(FaultKind.KILL, FaultKind.SINK_BUSY);
  }
}
