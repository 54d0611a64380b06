package io.mailraft.replication.raft.member;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableSortedSet;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Nodes that have a replica of each shard. Immutable. Each member has a replica of the control
 * group.
 *
 * <p>No rack gets so many replicas of a shard that the others are no majority. If the members do
 * not allow that, the largest number in a rack is as small as possible. A replica moves only for
 * this rule, or if its node leaves the cluster. The new node copies the shard before the old one
 * leaves it.
 *
 * @param replicas wanted replicas of each shard
 * @param shards nodes by the name of the group, in the order of the shards; empty while each member
 *     has a replica of each shard
 */
public record ReplicaPlacement(int replicas, Map<String, Nodes> shards) {

  public ReplicaPlacement {
    shards = Collections.unmodifiableMap(new LinkedHashMap<>(shards));
  }

  /**
   * Nodes with a replica of a shard.
   *
   * @param complete voters, including those that leave the cluster or the shard
   * @param copying nodes that do not vote yet, because they copy the shard
   * @param leaving complete replicas that the shard no longer needs. This is never undone, because
   *     the leader may have removed them already
   */
  public record Nodes(Set<String> complete, Set<String> copying, Set<String> leaving) {
    private static final Nodes NONE = new Nodes(Set.of(), Set.of(), Set.of());

    public Nodes {
      complete = ImmutableSortedSet.copyOf(complete);
      copying = ImmutableSortedSet.copyOf(copying);
      leaving = ImmutableSortedSet.copyOf(leaving);
    }

    boolean contains(String node) {
      return complete.contains(node) || copying.contains(node);
    }

    Nodes with(String node, boolean isComplete) {
      Set<String> voters = new TreeSet<>(complete);
      Set<String> others = new TreeSet<>(copying);
      others.remove(node);
      (isComplete ? voters : others).add(node);
      return new Nodes(voters, others, leaving);
    }

    Nodes retain(Predicate<String> isKept) {
      return new Nodes(
          Sets.filter(complete, isKept::test),
          Sets.filter(copying, isKept::test),
          Sets.filter(leaving, isKept::test));
    }

    private Set<String> staying() {
      return Sets.difference(Sets.union(complete, copying), leaving);
    }
  }

  /** Returns whether a node still copies or leaves a shard. */
  public boolean isChanging() {
    return shards.values().stream()
        .anyMatch(nodes -> !nodes.copying().isEmpty() || !nodes.leaving().isEmpty());
  }

  /** Returns the nodes of a shard; empty if all members have a replica. */
  public Optional<Nodes> nodes(String group) {
    return Optional.ofNullable(shards.get(group));
  }

  /** Returns this placement with other nodes of a shard. */
  ReplicaPlacement with(String group, UnaryOperator<Nodes> change) {
    Map<String, Nodes> next = new LinkedHashMap<>(shards);
    next.computeIfPresent(group, (_, nodes) -> change.apply(nodes));
    return new ReplicaPlacement(replicas, next);
  }

  /**
   * Returns the placement after a change of the members, of the shards, or of the wanted replicas.
   * Depends only on the arguments.
   *
   * @param before members before the change; empty at the first start
   * @param members members after the change
   * @param groups names of all shards after the change, in order
   * @param down members that do not answer; they get a replica only if there are too few others
   */
  ReplicaPlacement next(
      Collection<Member> before,
      Collection<Member> members,
      Collection<String> groups,
      Set<String> down) {
    List<Member> lasting = lasting(members);
    if (shards.isEmpty() && lasting.size() <= replicas) {
      return this;
    }
    List<String> present = members.stream().filter(Member::isPresent).map(Member::name).toList();
    Map<String, Nodes> next = new LinkedHashMap<>();
    for (String group : groups) {
      Nodes now = shards.get(group);
      if (now == null && shards.isEmpty() && !before.isEmpty()) {
        now = everywhere(before);
      }
      if (now != null) {
        next.put(group, now.retain(present::contains));
      }
    }
    Multiset<String> load = load(next.values());
    for (String group : groups) {
      Nodes now = next.getOrDefault(group, Nodes.NONE);
      now.staying().forEach(load::remove);
      Nodes changed = step(now, !next.containsKey(group), lasting, load, down);
      load.addAll(changed.staying());
      next.put(group, changed);
    }
    return new ReplicaPlacement(replicas, next);
  }

  private static Multiset<String> load(Collection<Nodes> placed) {
    Multiset<String> load = HashMultiset.create();
    placed.forEach(nodes -> load.addAll(nodes.staying()));
    return load;
  }

  /** Adds the missing replicas of a shard. If none is missing, lets the surplus ones leave. */
  private Nodes step(
      Nodes now, boolean isNew, List<Member> lasting, Multiset<String> load, Set<String> down) {
    List<String> chosen = choose(now, lasting, load, down);
    Nodes next = now;
    for (String node : chosen) {
      next = now.contains(node) ? next : next.with(node, isNew);
    }
    if (!next.copying().isEmpty() || !Collections.disjoint(chosen, down)) {
      return next;
    }
    Set<String> leaving = new TreeSet<>(next.leaving());
    lasting.stream()
        .map(Member::name)
        .filter(node -> now.contains(node) && !chosen.contains(node))
        .forEach(leaving::add);
    return new Nodes(next.complete(), Set.of(), leaving);
  }

  /**
   * Returns the nodes for the replicas of a recovered shard.
   *
   * @param source node whose replica is continued; it is the first of the result
   * @param running members that can get a replica, including the source
   */
  public List<String> forRecovery(Optional<String> source, List<Member> running) {
    return choose(
        source.map(node -> Nodes.NONE.with(node, true)).orElse(Nodes.NONE),
        running,
        load(shards.values()),
        Set.of());
  }

  /**
   * Returns the nodes that a shard should have. Prefers its present ones, then those with few
   * replicas.
   */
  private List<String> choose(
      Nodes now, List<Member> members, Multiset<String> load, Set<String> down) {
    List<Member> all =
        members.stream()
            .filter(member -> !now.leaving().contains(member.name()))
            .sorted(
                Comparator.comparing(
                    Member::name,
                    Comparator.comparing((String node) -> !now.complete().contains(node))
                        .thenComparing(node -> !now.contains(node))
                        .thenComparing(down::contains)
                        .thenComparingInt(load::count)
                        .thenComparing(Comparator.naturalOrder())))
            .toList();
    List<Member> usable =
        all.stream()
            .filter(member -> now.contains(member.name()) || !down.contains(member.name()))
            .toList();
    return spread(usable.size() < replicas ? all : usable);
  }

  /** Returns the first candidates that fulfil the rule for racks. */
  private List<String> spread(List<Member> candidates) {
    int size = Math.min(replicas, candidates.size());
    for (int perRack = (size - 1) / 2; ; perRack++) {
      Multiset<String> racks = HashMultiset.create();
      List<String> nodes = new ArrayList<>();
      for (Member member : candidates) {
        if (racks.add(member.failureDomain(), 1) < perRack) {
          nodes.add(member.name());
        }
      }
      if (nodes.size() >= size) {
        // Four replicas in three racks need a fifth, because one rack has half of them.
        boolean needsAnother = size > 2 && 2 * perRack == size && nodes.size() > size;
        return nodes.subList(0, needsAnother ? size + 1 : size);
      }
    }
  }

  /** Returns the nodes that will belong to the cluster when all requested changes are complete. */
  private static List<Member> lasting(Collection<Member> members) {
    Set<String> replaced = new TreeSet<>();
    members.stream()
        .filter(member -> member.state() == Member.State.JOINING)
        .forEach(member -> replaced.add(member.replaces()));
    return members.stream()
        .filter(member -> member.isPresent() && member.state() != Member.State.REMOVING)
        .filter(member -> !replaced.contains(member.name()))
        .toList();
  }

  /** Returns the nodes of a shard of which each member has a replica. */
  static Nodes everywhere(Collection<Member> members) {
    Set<String> complete = new TreeSet<>();
    Set<String> copying = new TreeSet<>();
    for (Member member : members) {
      if (member.isPresent()) {
        (member.state() == Member.State.JOINING ? copying : complete).add(member.name());
      }
    }
    return new Nodes(complete, copying, Set.of());
  }
}
