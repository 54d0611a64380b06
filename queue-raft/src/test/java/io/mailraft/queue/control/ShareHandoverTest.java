package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ConnectionLoan;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneRouting;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shares of nodes in a zone. In total, they never exceed the limit, not even while they change. */
final class ShareHandoverTest {

  private static ZoneConfig zone(String name, int connections, String... addresses) {
    List<PoolSource> pool =
        Arrays.stream(addresses)
            .map(text -> {
              String[] parts = text.split("/", -1);
              return new PoolSource(
                  parts[0],
                  Optional.empty(),
                  parts.length > 1 ? Integer.parseInt(parts[1]) : 1,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty());
            })
            .toList();
    return new ZoneConfig(
        name,
        connections,
        Optional.empty(),
        25,
        ZoneRouting.NONE,
        new ZonePool(pool, ZonePool.Ipv6.AUTO, ZonePool.PoolHash.NONE),
        Optional.empty());
  }

  private static ClusterDocumentSettings settings(ZoneConfig... zones) {
    Map<String, ZoneConfig> byName = new LinkedHashMap<>();
    Arrays.stream(zones).forEach(zone -> byName.put(zone.name(), zone));
    return new ClusterDocumentSettings(byName);
  }

  private static NodeRecord node(int number, long epoch, String... sources) {
    return new NodeRecord(
        number,
        "n" + number,
        1,
        epoch,
        NodeAddresses.newBuilder().addAllSources(List.of(sources)).build());
  }

  private static ClusterState view(long index, NodeRecord... nodes) {
    Map<String, NodeRecord> byName = new HashMap<>();
    Arrays.stream(nodes).forEach(node -> byName.put(node.name(), node));
    return new ClusterState(index, byName, ClusterDocument.NONE);
  }

  private static ClusterState at(ClusterState view, long turn) {
    return new ClusterState(
        view.index(), view.nodes(), view.document(), SuspendedTargets.NONE, turn);
  }

  private static int connections(Assignments assignments, String zone, String node) {
    return assignments.share(zone, node).map(Assignments.Share::connections).orElse(0);
  }

  @Test
  void a_zone_is_served_by_the_live_owners_of_its_addresses_by_weight() {
    ClusterDocumentSettings settings =
        settings(zone("bulk", 40, "192.0.2.1/3", "192.0.2.2/1", "192.0.2.9"), zone("open", 10));
    Assignments all =
        Assignments.of(
            view(
                1,
                node(1, 5, "192.0.2.1", "192.0.2.11"),
                node(2, 6, "192.0.2.2", "192.0.2.12"),
                node(3, 7, "192.0.2.3"),
                node(4, 0, "192.0.2.9")),
            settings);
    assertThat(connections(all, "bulk", "n1")).isEqualTo(30);
    assertThat(connections(all, "bulk", "n2")).isEqualTo(10);
    assertThat(all.share("bulk", "n3")).isEmpty();
    assertThat(all.share("bulk", "n4")).isEmpty();
    assertThat(all.zones().getOrDefault("open", List.of())).hasSize(3);
    assertThat(
            all.zones().getOrDefault("open", List.of()).stream()
                .mapToInt(Assignments.Share::connections)
                .sum())
        .isEqualTo(10);
  }

  @Test
  void all_live_nodes_share_a_source_with_a_proxy_and_its_limits() throws Exception {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones:
              bulk:
                connections: 12
                pool:
                  - { address: 192.0.2.1 }
                  - { address: 192.0.2.9, weight: 3, name: a.example, proxy: { socks5: "p:1080" } }
            """,
            "f");
    Assignments all =
        Assignments.of(
            view(1, node(1, 5, "192.0.2.1"), node(2, 6, "192.0.2.9"), node(3, 7), node(4, 0)),
            settings);
    List<String> nodes = List.of("n1", "n2", "n3", "n4");
    assertThat(nodes.stream().map(node -> connections(all, "bulk", node)))
        .containsExactly(6, 3, 3, 0);
    assertThat(nodes.stream().map(node -> all.part("example.com source=192.0.2.9", 6, node)))
        .containsExactly(2, 2, 2, 0);
  }

  private static NodeRecord lender(int number, String zone, String borrower) {
    ConnectionLoan.Builder loan = ConnectionLoan.newBuilder().setZone(zone).setBorrower(borrower);
    return new NodeRecord(
        number, "n" + number, 1, 5, NodeAddresses.newBuilder().addLoans(loan).build());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void i14_lent_connections_go_to_a_spare_node_until_none_is_left(boolean selectsLast) {
    ClusterDocumentSettings settings = settings(zone("small", 1), zone("large", 30));
    NodeRecord[] nodes = {node(1, 5), node(2, 5), node(3, 5)};
    Assignments assignments = Assignments.of(view(1, nodes), settings);
    assertThat(assignments.spareNodes("large")).isEmpty();
    String first = holder(assignments);
    for (int lenders = 1; lenders <= nodes.length; lenders++) {
      List<String> spare = assignments.spareNodes("small");
      String next = selectsLast ? spare.getLast() : spare.getFirst();
      int number = Integer.parseInt(holder(assignments).substring(1));
      nodes[number - 1] = lender(number, "small", selectsLast ? next : "");
      assignments = Assignments.of(view(1, nodes), settings);
      assertThat(holder(assignments)).isEqualTo(next).isNotEqualTo("n" + number);
      assertThat(connections(assignments, "large", "n" + number)).isEqualTo(10);
    }
    assertThat(holder(assignments)).as("all nodes lend").isEqualTo(first);
  }

  private static String holder(Assignments assignments) {
    List<Assignments.Share> shares = assignments.zones().getOrDefault("small", List.of());
    assertThat(shares).map(Assignments.Share::connections).containsExactlyInAnyOrder(1, 0, 0);
    return shares.stream().filter(share -> share.connections() > 0).findAny().orElseThrow().node();
  }

  @Test
  void a_zone_that_nobody_alive_can_serve_is_unserved() {
    ClusterDocumentSettings settings = settings(zone("bulk", 40, "192.0.2.1"));
    Assignments none = Assignments.of(view(1, node(1, 0, "192.0.2.1"), node(2, 3)), settings);
    assertThat(none.zones()).containsEntry("bulk", List.of());
  }

  @Test
  void addresses_are_the_same_however_they_are_written() {
    ClusterDocumentSettings settings = settings(zone("six", 4, "2001:db8::10"));
    String spelled = InetAddress.ofLiteral("2001:DB8:0:0:0:0:0:10").getHostAddress();
    assertThat(connections(Assignments.of(view(1, node(1, 2, spelled)), settings), "six", "n1"))
        .isEqualTo(4);
  }

  @Test
  void a_node_that_is_alone_serves_at_once() {
    ShareHandover handover = new ShareHandover("n1");
    ClusterState view = view(3, node(1, 3));
    handover.onCommitted(view, Assignments.of(view, settings(zone("default", 50))));
    assertThat(handover.connections("default")).isEqualTo(50);
    assertThat(handover.isPending()).isFalse();
  }

  @Test
  void what_another_node_has_is_taken_over_once_it_has_given_it_up_or_died() {
    ClusterDocumentSettings settings = settings(zone("default", 50));
    ShareHandover joiner = new ShareHandover("n2");
    ClusterState joined = view(8, node(1, 3), node(2, 8));
    joiner.onCommitted(joined, Assignments.of(joined, settings));
    assertThat(joiner.connections("default")).isZero();
    LeaseRef first = LeaseRef.newBuilder().setNode(1).setEpoch(3).build();
    assertThat(joiner.onApplied(first, 7)).isFalse();
    assertThat(joiner.onApplied(LeaseRef.newBuilder().setNode(1).setEpoch(2).build(), 9)).isFalse();
    assertThat(joiner.onApplied(first, 8)).isTrue();
    assertThat(joiner.connections("default")).isEqualTo(25);
    ClusterState alone = view(12, node(1, 0), node(2, 8));
    joiner.onCommitted(alone, Assignments.of(alone, settings));
    assertThat(joiner.connections("default")).isEqualTo(50);
  }

  @Test
  void a_limit_that_is_too_small_for_everybody_goes_round() {
    ClusterState view = view(1, node(1, 5, "192.0.2.1"), node(2, 6), node(3, 7));
    ClusterDocumentSettings settings = settings(zone("bulk", 40, "192.0.2.1"), zone("default", 50));
    Map<String, Integer> turns = new HashMap<>();
    for (long turn = 100; turn < 103; turn++) {
      Assignments now = Assignments.of(at(view, turn), settings);
      int sum = 0;
      for (String node : List.of("n1", "n2", "n3")) {
        int part = now.part("gmail.com", 2, node);
        turns.merge(node, part, Integer::sum);
        sum += part;
        assertThat(now.part("gmail.com", 3, node)).as("enough for everybody").isEqualTo(1);
      }
      assertThat(sum).as("turn %d", turn).isEqualTo(2);
    }
    assertThat(turns).isEqualTo(Map.of("n1", 2, "n2", 2, "n3", 2));
  }

  @Test
  void a_limit_is_shared_by_those_alone_who_have_connections() {
    ClusterState view = view(1, node(1, 5, "192.0.2.1"), node(2, 6, "192.0.2.1"));
    Assignments one = Assignments.of(view, settings(zone("default", 1, "192.0.2.1")));
    String able = connections(one, "default", "n1") == 1 ? "n1" : "n2";
    for (String counter :
        List.of("gmail.com", "gmail.com zone=default", "gmail.com source=192.0.2.1")) {
      for (int i = 0; i < 8; i++) {
        assertThat(one.part("a" + i + counter, 1, able)).as(counter).isEqualTo(1);
      }
    }
  }

  /**
   * Nodes apply changes in any order, join and fail, and the assignments change: no limit is
   * exceeded.
   */
  @Test
  void parts_never_add_up_to_more_than_the_limit() {
    for (long seed = 1; seed <= 200; seed++) {
      Random random = new Random(seed);
      run(random, seed, true);
    }
  }

  @Test
  void without_the_handover_they_would() {
    boolean caught = false;
    for (long seed = 1; seed <= 200 && !caught; seed++) {
      try {
        run(new Random(seed), seed, false);
      } catch (AssertionError e) {
        caught = true;
      }
    }
    assertThat(caught).isTrue();
  }

  private static void run(Random random, long seed, boolean withHandover) {
    int limit = 1 + random.nextInt(20);
    ClusterDocumentSettings settings =
        settings(zone("default", limit), zone("bulk", limit, "192.0.2.1/2", "192.0.2.2"));
    int nodes = 3;
    long[] epochs = new long[nodes + 1];
    ShareHandover[] handovers = new ShareHandover[nodes + 1];
    Map<Integer, java.util.ArrayDeque<ClusterState>> unapplied = new HashMap<>();
    long index = 0;
    long turn = 0;
    for (int step = 0; step < 60; step++) {
      index++;
      int node = 1 + random.nextInt(nodes);
      int event = random.nextInt(6);
      if (event < 3) {
        if (event == 0) {
          turn++;
        } else {
          // The node fails, or a new process joins. A failed node delivers nothing.
          epochs[node] = epochs[node] == 0 ? index : 0;
          handovers[node] = new ShareHandover("n" + node);
          unapplied.put(node, new java.util.ArrayDeque<>());
        }
        ClusterState view =
            at(
                view(
                    index,
                    node(1, epochs[1], "192.0.2.1"),
                    node(2, epochs[2], "192.0.2.2"),
                    node(3, epochs[3])),
                turn);
        for (int n = 1; n <= nodes; n++) {
          if (epochs[n] != 0) {
            unapplied.computeIfAbsent(n, k -> new java.util.ArrayDeque<>()).add(view);
          }
        }
      } else if (epochs[node] != 0) {
        ClusterState view =
            unapplied.computeIfAbsent(node, k -> new java.util.ArrayDeque<>()).poll();
        if (view != null) {
          handovers[node].onCommitted(view, Assignments.of(view, settings));
          for (int n = 1; n <= nodes; n++) {
            if (n != node && epochs[n] != 0) {
              handovers[n].onApplied(
                  LeaseRef.newBuilder().setNode(node).setEpoch(epochs[node]).build(), view.index());
            }
          }
        }
      }
      for (String zone : List.of("default", "bulk")) {
        int sum = 0;
        int parts = 0;
        int smallLimit = 0;
        for (int n = 1; n <= nodes; n++) {
          if (epochs[n] != 0) {
            sum +=
                withHandover
                    ? handovers[n].connections(zone)
                    : connections(handovers[n].newest(), zone, "n" + n);
            parts += handovers[n].part("example.com zone=" + zone, limit);
            smallLimit += handovers[n].part("example.com", 2);
          }
        }
        assertThat(sum).as("seed %d, step %d: %s", seed, step, zone).isLessThanOrEqualTo(limit);
        assertThat(parts).as("seed %d, step %d: part", seed, step).isLessThanOrEqualTo(limit);
        assertThat(smallLimit)
            .as("seed %d, step %d: a small limit", seed, step)
            .isLessThanOrEqualTo(2);
      }
    }
  }

  @Test
  void an_address_of_a_pool_belongs_to_the_zones_that_name_it() {
    ClusterDocumentSettings settings = settings(zone("bulk", 10, "192.0.2.1"), zone("default", 10));
    Map<String, NodeRecord> nodes =
        Map.of(
            "n1", node(1, 5, "192.0.2.1"),
            "n2", node(2, 6, "192.0.2.1", "192.0.2.2"),
            "n3", node(3, 7));
    Assignments after =
        Assignments.of(new ClusterState(2, nodes, new ClusterDocument(2, "", "", 0)), settings);
    assertThat(after.zones().get("default"))
        .extracting(Assignments.Share::node)
        .containsExactly("n2", "n3");
    assertThat(after.zones().get("bulk"))
        .extracting(Assignments.Share::node)
        .containsExactly("n1", "n2");
    assertThat(after.excludedAddresses()).containsExactly("192.0.2.1");
  }

  @Test
  void no_node_serves_a_suspended_zone() throws Exception {
    NodeRecord node = new NodeRecord(0, "n1", 1, 5, NodeAddresses.getDefaultInstance());
    SuspensionTarget bulk = new SuspensionTarget(SuspensionTarget.Kind.ZONE, "bulk");
    SuspendedTargets targets = new SuspendedTargets(Map.of(bulk, new Suspension("ann", "test", 1)));
    Assignments assignments =
        Assignments.of(
            new ClusterState(9, Map.of("n1", node), ClusterDocument.NONE, targets, 0),
            ClusterDocumentYaml.parse("zones: { bulk: {}, news: {} }", "test"));
    assertThat(assignments.share("bulk", "n1")).isEmpty();
    assertThat(assignments.share("news", "n1")).isPresent();
  }

  private static SuspendedTargets suspended(String source) {
    return new SuspendedTargets(
        Map.of(
            new SuspensionTarget(SuspensionTarget.Kind.SOURCE, source),
            new Suspension("ann", "blocklisted", 1)));
  }

  /** Returns the nodes of a zone in a cluster with n1 and n2. */
  private static List<String> serving(
      ClusterDocumentSettings settings, String zone, SuspendedTargets suspended) {
    Map<String, NodeRecord> nodes =
        Map.of("n1", node(1, 5, "192.0.2.1"), "n2", node(2, 6, "192.0.2.2"));
    ClusterDocument document = new ClusterDocument(2, "", "", 0);
    return Assignments.of(new ClusterState(1, nodes, document, suspended, 0), settings)
        .zones()
        .getOrDefault(zone, List.of())
        .stream()
        .map(Assignments.Share::node)
        .toList();
  }

  @Test
  void a_node_in_a_pool_is_a_source_whatever_its_address() {
    ClusterDocumentSettings settings =
        settings(zone("bulk", 40, "n1/3", "n9"), zone("default", 10));
    SuspendedTargets none = SuspendedTargets.NONE;
    assertThat(serving(settings, "bulk", none)).containsExactly("n1");
    assertThat(serving(settings, "default", none)).containsExactly("n2");
    assertThat(serving(settings, "bulk", suspended("n1"))).isEmpty();
    assertThat(serving(settings, "bulk", suspended("192.0.2.1"))).isEmpty();
    assertThat(serving(settings, "default", suspended("n2"))).isEmpty();
    // An address belongs to the pool that names it, so that n1 has no other one.
    ClusterDocumentSettings named =
        settings(zone("bulk", 40, "n1"), zone("news", 10, "192.0.2.1"), zone("default", 10));
    assertThat(serving(named, "bulk", none)).isEmpty();
    assertThat(serving(named, "news", none)).containsExactly("n1");
  }

  @Test
  void suspended_sources_of_an_unserved_zone_are_named() {
    ClusterDocumentSettings settings = settings(zone("bulk", 40, "n1"));
    Map<String, NodeRecord> nodes = Map.of("n1", node(1, 5, "192.0.2.1"));
    for (String source : List.of("n1", "192.0.2.1")) {
      ClusterState state = new ClusterState(1, nodes, ClusterDocument.NONE, suspended(source), 0);
      assertThat(Assignments.of(state, settings).zonesWithSuspendedSources())
          .as(source)
          .isEqualTo(Map.of("bulk", Set.of(source)));
    }
  }

  @Test
  void a_suspended_address_of_a_node_is_not_used_by_zones_without_a_pool() {
    ClusterDocumentSettings settings = settings(zone("default", 10));
    Map<String, NodeRecord> nodes =
        Map.of("n1", node(1, 5, "192.0.2.1"), "n2", node(2, 6, "192.0.2.1", "192.0.2.2"));
    SuspensionTarget source = new SuspensionTarget(SuspensionTarget.Kind.SOURCE, "192.0.2.1");
    Assignments assignments =
        Assignments.of(
            new ClusterState(
                1,
                nodes,
                ClusterDocument.NONE,
                new SuspendedTargets(Map.of(source, new Suspension("ann", "blocklisted", 1))),
                0),
            settings);
    assertThat(assignments.excludedAddresses()).containsExactly("192.0.2.1");
    assertThat(assignments.zones().get("default"))
        .extracting(Assignments.Share::node)
        .containsExactly("n2");
  }
}
