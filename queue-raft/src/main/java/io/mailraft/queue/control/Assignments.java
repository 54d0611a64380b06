package io.mailraft.queue.control;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Assignment of zones and their connections to nodes. It depends only on the state of the control
 * group, so every node computes the same result. Immutable. {@code docs/internals/throttles.md}
 * describes the rules.
 */
public final class Assignments {
  private static final String ZONE = " zone=";
  private static final String SOURCE = " source=";

  private final Map<String, List<Share>> zones = new TreeMap<>();
  private final List<String> servingNodes;

  /** Live nodes that can send from a source, by its id. */
  private final Map<String, List<String>> owners;

  /** Nodes that send from a source, by its id. */
  private final Map<String, Set<String>> nodesBySource = new HashMap<>();

  /** Suspended sources of live nodes, by each zone that no node serves because of them. */
  private final Map<String, Set<String>> suspendedSources = new TreeMap<>();

  /** Sources that zones without a pool do not use: those of pools, and suspended ones. */
  private final Set<String> excludedSources;

  /** Result of {@link #spareNodes}, by zone. */
  private final Map<String, List<String>> spareNodes = new HashMap<>();

  private final Map<String, Map<String, NodeWeight>> nodeWeights = new HashMap<>();
  private final long turn;

  /**
   * Share of a node in a zone.
   *
   * @param node name of the node
   * @param sources sources of the pool that the node has; empty if the zone has no pool
   * @param connections share of the connections of the zone, at least 0
   */
  public record Share(String node, List<PoolSource> sources, int connections) {}

  /**
   * Part of a node in the mail of a zone.
   *
   * @param weight sum of the weights of its sources, above 0
   * @param connections share of the connections of the zone, at least 1
   */
  public record NodeWeight(double weight, int connections) {}

  private record Candidate(NodeRecord record, List<PoolSource> sources, double weight) {
    String node() {
      return record.name();
    }
  }

  /** No node serves any zone. */
  static final Assignments NONE =
      new Assignments(new ClusterState(-1, Map.of(), ClusterDocument.NONE), Map.of(), Set.of());

  private Assignments(ClusterState view, Map<String, ZoneConfig> settings, Set<String> suspended) {
    this.excludedSources = new TreeSet<>(view.targets().active(SuspensionTarget.Kind.SOURCE));
    Set<String> poolSources = poolSources(settings);
    excludedSources.addAll(poolSources);
    this.owners = owners(view);
    addProxiedSources(view, settings);
    this.turn = view.turn();
    Set<String> serving = new TreeSet<>();
    settings.forEach((name, zone) -> {
      List<Share> shares =
          suspended.contains(name) ? List.of() : split(zone, candidates(zone, view));
      zones.put(name, shares);
      addNodeWeights(name);
      if (shares.isEmpty() && !suspended.contains(name)) {
        Set<String> causes = suspendedSources(zone, view, poolSources);
        if (!causes.isEmpty()) {
          suspendedSources.put(name, causes);
        }
      }
      shares.stream()
          .filter(share -> share.connections() > 0)
          .forEach(share -> {
            serving.add(share.node());
            sources(share, view)
                .forEach(source ->
                    nodesBySource.computeIfAbsent(source, s -> new TreeSet<>()).add(share.node()));
          });
    });
    this.servingNodes = List.copyOf(serving);
  }

  /**
   * Returns the suspended sources with which a live node could serve the zone.
   *
   * @param poolSources sources that zones without a pool do not use
   */
  private Set<String> suspendedSources(
      ZoneConfig zone, ClusterState view, Set<String> poolSources) {
    Set<String> pool =
        zone.pool().sources().stream().map(PoolSource::id).collect(Collectors.toUnmodifiableSet());
    return view.targets().active(SuspensionTarget.Kind.SOURCE).stream()
        .filter(source ->
            pool.contains(source)
                || (!poolSources.contains(source)
                    && (pool.isEmpty() || ownersOf(source).stream().anyMatch(pool::contains))))
        .filter(
            source -> ownersOf(source).stream().anyMatch(node -> !view.drains().containsKey(node)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the zones that no node serves because sources are suspended, each with these sources.
   */
  public Map<String, Set<String>> zonesWithSuspendedSources() {
    return Collections.unmodifiableMap(suspendedSources);
  }

  private static Set<String> poolSources(Map<String, ZoneConfig> settings) {
    return settings.values().stream()
        .flatMap(zone -> zone.pool().sources().stream())
        .map(PoolSource::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Returns the addresses that nodes do not choose by themselves: those of pools, and suspended
   * ones.
   */
  public Set<String> excludedAddresses() {
    return excludedSources.stream()
        .filter(source -> !PoolSource.isNode(source))
        .collect(Collectors.toUnmodifiableSet());
  }

  private List<String> sources(Share share, ClusterState view) {
    return share.sources().isEmpty()
        ? view.node(share.node()).stream().flatMap(node -> ownSources(node.addresses())).toList()
        : share.sources().stream().map(PoolSource::id).toList();
  }

  /** Returns the number of nodes that send from each source of a zone's pool, by its id. */
  public Map<String, Integer> senders(String zone) {
    return zones.getOrDefault(zone, List.of()).stream()
        .filter(share -> share.connections() > 0)
        .flatMap(share -> share.sources().stream())
        .collect(Collectors.toMap(PoolSource::id, _ -> 1, Integer::sum));
  }

  /**
   * Returns the weights of the nodes by zone and node name. A zone is left out if its nodes have
   * the same sources, or if it has no pool. It has no weights while no node serves it.
   */
  public Map<String, Map<String, NodeWeight>> nodeWeights() {
    return Collections.unmodifiableMap(nodeWeights);
  }

  private void addNodeWeights(String zone) {
    List<Share> serving =
        zones.getOrDefault(zone, List.of()).stream()
            .filter(share -> share.connections() > 0)
            .toList();
    if (serving.stream().map(Share::sources).distinct().count() != 1) {
      Map<String, Integer> senders = senders(zone);
      Map<String, NodeWeight> weights = new HashMap<>();
      for (Share share : serving) {
        double weight =
            share.sources().stream()
                .mapToDouble(
                    source -> (double) source.weight() / senders.getOrDefault(source.id(), 1))
                .sum();
        weights.put(share.node(), new NodeWeight(weight, share.connections()));
      }
      nodeWeights.put(zone, Map.copyOf(weights));
    }
  }

  /** Computes the assignments for a state of the control group. */
  public static Assignments of(ClusterState view, ClusterDocumentSettings settings) {
    return new Assignments(view, settings.zones(), view.targets().zones());
  }

  /**
   * Computes the assignments after a new document was applied to this state, without suspensions.
   */
  public static Assignments planned(ClusterState view, ClusterDocumentSettings next) {
    return new Assignments(view, next.zones(), Set.of());
  }

  private Map<String, List<String>> owners(ClusterState view) {
    Map<String, List<String>> owners = new HashMap<>();
    new TreeMap<>(view.nodes())
        .forEach((name, node) -> {
          if (node.live()) {
            node.addresses()
                .getSourcesList()
                .forEach(
                    source -> owners.computeIfAbsent(source, s -> new ArrayList<>()).add(name));
            if (hasOwnAddress(node)) {
              owners.put(name, List.of(name));
            }
          }
        });
    return owners;
  }

  /** Makes all live nodes the owners of the sources that have a proxy. */
  private void addProxiedSources(ClusterState view, Map<String, ZoneConfig> settings) {
    List<String> live = view.liveNames().stream().sorted().toList();
    settings.values().stream()
        .flatMap(zone -> zone.pool().sources().stream())
        .filter(source -> source.proxy().isPresent())
        .forEach(source -> owners.put(source.id(), live));
  }

  private List<Candidate> candidates(ZoneConfig zone, ClusterState view) {
    List<Candidate> candidates = new ArrayList<>();
    new TreeMap<>(view.nodes())
        .forEach((name, node) -> {
          if (!node.live() || view.drains().containsKey(name)) {
            return;
          }
          List<PoolSource> pool = zone.pool().sources();
          List<PoolSource> own =
              pool.stream()
                  .filter(source -> ownersOf(source.id()).contains(name))
                  .filter(source -> !isSuspended(source, view))
                  .toList();
          if (pool.isEmpty() && hasOwnAddress(node) && !excludedSources.contains(name)) {
            candidates.add(new Candidate(node, List.of(), 1));
          } else if (!own.isEmpty()) {
            // If several nodes have an address, its weight is divided between them.
            double weight =
                own.stream()
                    .mapToDouble(
                        source -> (double) source.weight() / deliveringOwners(source.id(), view))
                    .sum();
            candidates.add(new Candidate(node, own, weight));
          }
        });
    return candidates;
  }

  /** Returns how many nodes that do not drain have a source. */
  private long deliveringOwners(String source, ClusterState view) {
    return ownersOf(source).stream().filter(node -> !view.drains().containsKey(node)).count();
  }

  /**
   * Returns whether a node has an address that no pool names, and that is not suspended. A node
   * without known addresses uses the one that its system chooses.
   */
  private boolean hasOwnAddress(NodeRecord node) {
    NodeAddresses addresses = node.addresses();
    boolean systemChooses =
        addresses.getSourcesCount() == addresses.getPoolOnlySourcesCount()
            && addresses.getAbsentSourcesCount() == 0;
    return systemChooses || ownSources(addresses).findAny().isPresent();
  }

  /** Returns the addresses of a node that zones without a pool use. */
  private Stream<String> ownSources(NodeAddresses addresses) {
    Set<String> poolOnly = Set.copyOf(addresses.getPoolOnlySourcesList());
    return addresses.getSourcesList().stream()
        .filter(source -> !excludedSources.contains(source) && !poolOnly.contains(source));
  }

  /** Returns whether a source is suspended. The other sources of its pool then take over. */
  private static boolean isSuspended(PoolSource source, ClusterState view) {
    return view.targets().find(SuspensionTarget.Kind.SOURCE, source.id()).isPresent();
  }

  private List<String> ownersOf(String source) {
    return owners.getOrDefault(source, List.of());
  }

  /**
   * Divides the connections of a zone by weight. The remainder goes to the nodes with the largest
   * fractions.
   */
  private List<Share> split(ZoneConfig zone, List<Candidate> candidates) {
    double sum = candidates.stream().mapToDouble(Candidate::weight).sum();
    Map<String, Integer> parts = new HashMap<>();
    Map<String, Double> remainders = new HashMap<>();
    int left = zone.connections();
    for (Candidate candidate : candidates) {
      double exact = zone.connections() * candidate.weight() / sum;
      int whole = (int) Math.floor(exact + 1e-9);
      parts.put(candidate.node(), whole);
      remainders.put(candidate.node(), exact - whole);
      left -= whole;
    }
    List<String> order =
        candidates.stream()
            .map(Candidate::node)
            .sorted(
                Comparator.<String>comparingDouble(node -> -remainders.getOrDefault(node, 0.0))
                    .thenComparingInt(node -> tieBreaker(zone.name(), node))
                    .thenComparing(node -> node))
            .toList();
    for (int i = 0; i < left && i < order.size(); i++) {
      parts.merge(order.get(i), 1, Integer::sum);
    }
    Map<String, String> borrowers = new HashMap<>();
    for (Candidate candidate : candidates) {
      candidate.record().addresses().getLoansList().stream()
          .filter(loan -> loan.getZone().equals(zone.name()))
          .forEach(loan -> borrowers.put(candidate.node(), loan.getBorrower()));
    }
    spareNodes.put(zone.name(), lend(parts, order, borrowers));
    return candidates.stream()
        .map(candidate ->
            new Share(
                candidate.node(), candidate.sources(), parts.getOrDefault(candidate.node(), 0)))
        .toList();
  }

  /**
   * Moves the connections of each lender to a node that has none, as long as there is one. The sum
   * stays the same.
   *
   * @param parts connections by node; changed by this method
   * @param borrowers node that each lender has selected, by lender. These get connections first
   * @return the nodes that can get connections if one more node lends them: the remaining spare
   *     nodes, or else the last lender, which would keep its own
   */
  private static List<String> lend(
      Map<String, Integer> parts, List<String> order, Map<String, String> borrowers) {
    Deque<String> spare =
        order.stream()
            .filter(node -> parts.getOrDefault(node, 0) == 0 && !borrowers.containsKey(node))
            .sorted(Comparator.comparing(node -> !borrowers.containsValue(node)))
            .collect(Collectors.toCollection(ArrayDeque::new));
    Optional<String> lastLender = Optional.empty();
    for (String node : order) {
      int connections = parts.getOrDefault(node, 0);
      if (borrowers.containsKey(node) && connections > 0 && !spare.isEmpty()) {
        parts.put(spare.removeFirst(), connections);
        parts.put(node, 0);
        lastLender = Optional.of(node);
      }
    }
    return spare.isEmpty() ? lastLender.stream().toList() : List.copyOf(spare);
  }

  /**
   * Orders nodes with equal fractions differently for each zone, so that the remainders do not all
   * go to the same node.
   */
  private static int tieBreaker(String zone, String node) {
    return (zone + '\0' + node).hashCode();
  }

  /** Returns the shares of each zone, sorted by node name. Suspended zones have none. */
  public Map<String, List<Share>> zones() {
    return zones;
  }

  /** Returns the share of a node in a zone; empty if the node does not serve the zone. */
  public Optional<Share> share(String zone, String node) {
    return zones.getOrDefault(zone, List.of()).stream()
        .filter(share -> share.node().equals(node))
        .findFirst();
  }

  /**
   * Returns the nodes to which another node can lend its connections of a zone; empty if all nodes
   * of the zone have connections.
   */
  public List<String> spareNodes(String zone) {
    return spareNodes.getOrDefault(zone, List.of());
  }

  /**
   * Returns whether any connection limit is smaller than the number of nodes, so that nodes have to
   * take turns.
   */
  boolean hasScarceLimit(ClusterDocumentSettings settings) {
    return settings.connectionsMin() < servingNodes.size();
  }

  /**
   * Returns the share of a node in a connection limit. Nodes that have connections share the limit
   * evenly. If the limit is smaller than the number of nodes, they take turns, so that no mail
   * waits forever.
   *
   * @param counter name of the limit, as in {@link io.mailraft.config.receiver.Throttle#counter}
   * @param limit limit for the whole cluster
   */
  int part(String counter, int limit, String node) {
    List<String> sharingNodes = sharingNodes(counter, node);
    int index = sharingNodes.indexOf(node);
    if (index < 0) {
      return 0;
    }
    int size = sharingNodes.size();
    long first = limit < size ? turn : 0;
    int rank = (int) Math.floorMod(index + counter.hashCode() + first, (long) size);
    return limit / size + (rank < limit % size ? 1 : 0);
  }

  private List<String> sharingNodes(String counter, String node) {
    int source = counter.indexOf(SOURCE);
    if (source >= 0) {
      String id = counter.substring(source + SOURCE.length());
      // The system selects the source address of a node without configured addresses. No other node
      // uses that address.
      return owners.containsKey(id)
          ? List.copyOf(nodesBySource.getOrDefault(id, Set.of()))
          : List.of(node);
    }
    int zone = counter.indexOf(ZONE);
    return zone < 0
        ? servingNodes
        : zones.getOrDefault(counter.substring(zone + ZONE.length()), List.of()).stream()
            .filter(share -> share.connections() > 0)
            .map(Share::node)
            .toList();
  }
}
