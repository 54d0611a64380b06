package io.mailraft.replication.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.member.Member.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Placement after random changes of random clusters. */
class RackPropertyTest {
  @Test
  void i14_no_rack_can_stop_a_shard_if_the_nodes_allow_that() {
    for (int seed = 0; seed < 1_000; seed++) {
      new History(seed).run();
    }
  }

  private static final class History {
    private final String name;
    private final Random random;
    private final int racks;
    private final List<String> groups = new ArrayList<>(List.of("shard-0"));
    private MemberList list;

    History(int seed) {
      name = "seed " + seed;
      random = new Random(seed);
      racks = random.nextInt(2, 6);
      Map<String, HostPort> peers = new TreeMap<>();
      for (int left = random.nextInt(1, 10); left > 0; left--) {
        peers.put("n" + left, new HostPort("192.0.2.1", left));
      }
      while (random.nextBoolean()) {
        groups.add("shard-" + groups.size());
      }
      list = MemberList.of(peers).first(random.nextInt(3, 8), groups);
    }

    void run() {
      list.present().forEach(member -> store(list.with(member.withRack(rack()))));
      for (int round = 0; round < 10; round++) {
        settle();
        groups.forEach(this::check);
        assertThat(MemberList.of(list.stored())).as(name).isEqualTo(list);
        if (random.nextInt(4) == 0) {
          changeShards();
        }
        // Changes can overlap.
        do {
          changeNodes();
          step();
        } while (random.nextInt(3) == 0);
      }
    }

    private String rack() {
      return random.nextInt(10) == 0 ? "" : "r" + random.nextInt(racks);
    }

    private <T> T any(Collection<T> items) {
      return List.copyOf(items).get(random.nextInt(items.size()));
    }

    private void store(MemberList next) {
      list =
          next.placed(
              list, groups, random.nextInt(5) == 0 ? Set.of(any(list.present()).name()) : Set.of());
    }

    private void changeNodes() {
      List<Member> active =
          list.present().stream().filter(member -> member.state() == State.ACTIVE).toList();
      Member member = any(active);
      switch (random.nextInt(5)) {
        case 0 -> store(list.with(member.withRack(rack())));
        case 1 -> store(list.withReplicas(random.nextInt(3, 8)));
        case 2 -> store(active.size() > 1 ? list.with(member.with(State.REMOVING)) : list);
        default ->
            store(
                list.with(
                    new Member(
                        "n" + (list.all().size() + 1),
                        member.address(),
                        0,
                        rack(),
                        State.JOINING,
                        0,
                        random.nextBoolean() ? member.name() : "",
                        Set.of())));
      }
    }

    private void changeShards() {
      if (list.placement().shards().isEmpty() || random.nextBoolean()) {
        groups.add("shard-" + groups.size());
        list = list.withShards(groups.size(), list.addition()).placed(list, groups, Set.of());
        check(groups.getLast());
        return;
      }
      String group = any(groups);
      String source = any(list.replicas(group));
      List<String> chosen =
          list.placement().forRecovery(Optional.of(source), List.copyOf(list.present()));
      assertThat(chosen).as(name).startsWith(source);
      list =
          list.withRecovered(
              group,
              new RecoveredShard(1, source, 1, false),
              Set.copyOf(chosen.subList(1, chosen.size())));
      check(group);
    }

    private void settle() {
      for (int steps = 0; steps < 20; steps++) {
        list = list.placed(list, groups, Set.of());
        if (!list.isChanging()) {
          return;
        }
        step();
      }
      throw new AssertionError(name + ": replicas move without an end: " + list);
    }

    /** Does what the leaders would do. */
    private void step() {
      list.placement()
          .shards()
          .forEach((group, placed) -> {
            placed.copying().forEach(node -> store(list.withCopied(group, node)));
            placed.leaving().forEach(node -> store(list.without(group, node)));
          });
      for (Member member : list.present()) {
        if (member.state() == State.JOINING) {
          list.member(member.replaces())
              .filter(old -> old.state() == State.ACTIVE)
              .ifPresent(old -> store(list.with(old.with(State.REMOVING))));
          store(list.with(member.with(State.ACTIVE)));
        } else if (member.state() == State.REMOVING) {
          store(list.with(member.with(State.REMOVED)));
        }
      }
    }

    private void check(String group) {
      Set<String> all = list.addresses().keySet();
      Set<String> replicas = list.replicas(group);
      int wanted = Math.min(all.size(), list.placement().replicas());
      assertThat(replicas).as(name).hasSizeBetween(wanted, wanted | 1);
      if (!survivesEachRack(replicas)) {
        assertThat(survivesEachRack(all))
            .as("%s: only %s fails in %s", name, group, list)
            .isFalse();
        assertThat(Sets.combinations(all, wanted)).as(name).noneMatch(this::survivesEachRack);
      }
      if (domains(all).distinct().count() > 1) {
        assertThat(domains(replicas).distinct())
            .as("%s: racks with a copy", name)
            .hasSizeGreaterThan(1);
      }
    }

    private Stream<String> domains(Set<String> voters) {
      return voters.stream().map(node -> list.member(node).orElseThrow().failureDomain());
    }

    private boolean survivesEachRack(Set<String> voters) {
      List<String> all = domains(voters).toList();
      return all.stream()
          .allMatch(lost -> all.size() - Collections.frequency(all, lost) > all.size() / 2);
    }
  }
}
