package io.mailraft.queue.raft.member;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Nodes that have a replica of each shard. Immutable. Each member has a replica of the control
 * group.
 *
 * <p>A node keeps its replicas until it leaves the cluster, or the shard is recovered without it.
 * Otherwise, replicas are only added: for new shards, for those of a node that leaves, and if more
 * are wanted.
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
   * @param complete voters, including those that leave the cluster
   * @param copying nodes that do not vote yet, because they copy the shard
   */
  public record Nodes(Set<String> complete, Set<String> copying) {
    public Nodes {
      complete = Collections.unmodifiableSet(new TreeSet<>(complete));
      copying = Collections.unmodifiableSet(new TreeSet<>(copying));
    }

    boolean contains(String node) {
      return complete.contains(node) || copying.contains(node);
    }

    Nodes with(String node, boolean isComplete) {
      Set<String> voters = new TreeSet<>(complete);
      Set<String> others = new TreeSet<>(copying);
      others.remove(node);
      (isComplete ? voters : others).add(node);
      return new Nodes(voters, others);
    }

    private Nodes retain(Collection<String> nodes) {
      Set<String> voters = new TreeSet<>(complete);
      voters.retainAll(nodes);
      Set<String> others = new TreeSet<>(copying);
      others.retainAll(nodes);
      return new Nodes(voters, others);
    }
  }

  /** Returns whether a node still copies a shard. */
  public boolean isCopying() {
    return shards.values().stream().anyMatch(nodes -> !nodes.copying().isEmpty());
  }

  /** Returns the nodes of a shard; empty if all members have a replica. */
  public Optional<Nodes> nodes(String group) {
    return Optional.ofNullable(shards.get(group));
  }

  /** Returns the placement in which a node has copied a shard. */
  ReplicaPlacement copied(String group, String node) {
    Map<String, Nodes> next = new LinkedHashMap<>(shards);
    next.computeIfPresent(group, (_, nodes) -> nodes.with(node, true));
    return new ReplicaPlacement(replicas, next);
  }

  /**
   * Returns the placement after a change of the members, of the shards, or of the wanted replicas.
   * Depends only on the arguments.
   *
   * @param before members before the change; empty at the first start
   * @param members members after the change
   * @param groups names of all shards after the change, in order
   */
  ReplicaPlacement next(
      Collection<Member> before, Collection<Member> members, Collection<String> groups) {
    List<String> lasting = lasting(members);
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
        next.put(group, now.retain(present));
      }
    }
    Map<String, Integer> load = new HashMap<>();
    next.values()
        .forEach(
            nodes -> {
              nodes.complete().forEach(node -> load.merge(node, 1, Integer::sum));
              nodes.copying().forEach(node -> load.merge(node, 1, Integer::sum));
            });
    for (String group : groups) {
      boolean isNew = !next.containsKey(group);
      Nodes nodes = next.getOrDefault(group, new Nodes(Set.of(), Set.of()));
      List<String> others = new ArrayList<>(lasting);
      others.removeIf(nodes::contains);
      others.sort(
          Comparator.<String>comparingInt(node -> load.getOrDefault(node, 0))
              .thenComparing(Comparator.naturalOrder()));
      int missing = Math.min(replicas, lasting.size()) - (lasting.size() - others.size());
      for (String node : others.subList(0, Math.max(0, missing))) {
        nodes = nodes.with(node, isNew);
        load.merge(node, 1, Integer::sum);
      }
      next.put(group, nodes);
    }
    return new ReplicaPlacement(replicas, next);
  }

  /** Returns the nodes that will belong to the cluster when all requested changes are complete. */
  private static List<String> lasting(Collection<Member> members) {
    Set<String> replaced = new TreeSet<>();
    members.stream()
        .filter(member -> member.state() == Member.State.JOINING)
        .forEach(member -> replaced.add(member.replaces()));
    return members.stream()
        .filter(member -> member.isPresent() && member.state() != Member.State.REMOVING)
        .map(Member::name)
        .filter(node -> !replaced.contains(node))
        .toList();
  }

  /** Returns the nodes of a shard of which each member has a replica. */
  private static Nodes everywhere(Collection<Member> members) {
    Set<String> complete = new TreeSet<>();
    Set<String> copying = new TreeSet<>();
    for (Member member : members) {
      if (member.isPresent()) {
        (member.state() == Member.State.JOINING ? copying : complete).add(member.name());
      }
    }
    return new Nodes(complete, copying);
  }
}
