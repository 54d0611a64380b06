package io.mailraft.replication.raft.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.api.stored.StoredMember;
import io.mailraft.api.stored.StoredMembers;
import io.mailraft.api.stored.StoredReplicas;
import io.mailraft.api.stored.StoredShardRecovery;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.ApplyException;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Members of the cluster, and removed nodes. Immutable.
 *
 * @param version grows with each change; 0 if the list was never changed and comes from the
 *     settings
 * @param all members and removed nodes by name, sorted
 * @param shards number of shards; 0 if none was added since the first start
 * @param addition last addition of shards
 * @param placement nodes that have a replica of each shard
 * @param recoveries last recovery of each shard that had one, by the name of its group
 * @param skipped records that no replica applies. They are in this list, because a node needs them
 *     before it opens its groups
 */
public record MemberList(
    long version,
    Map<String, Member> all,
    int shards,
    Addition addition,
    ReplicaPlacement placement,
    Map<String, RecoveredShard> recoveries,
    List<SkippedRecord> skipped) {
  /**
   * Addition of shards.
   *
   * @param millis its time, Unix milliseconds; 0: there was none
   * @param formerShards lowest number of shards with which an idempotency key that was known at
   *     this time can be stored
   */
  public record Addition(long millis, int formerShards) {}

  /** No members are stored, because the list was never changed. */
  public static final MemberList NONE = of(Map.of());

  public MemberList {
    skipped = List.copyOf(skipped);
    all = Collections.unmodifiableMap(new TreeMap<>(all));
    recoveries = Collections.unmodifiableMap(new TreeMap<>(recoveries));
  }

  /**
   * Creates the list of a cluster whose members were never changed. Each of them has a replica of
   * each shard.
   */
  public static MemberList of(Map<String, HostPort> configured) {
    Map<String, Member> members = new TreeMap<>();
    configured.forEach((name, address) -> members.put(name, Member.first(name, address)));
    return new MemberList(
        0,
        members,
        0,
        new Addition(0, 0),
        new ReplicaPlacement(ClusterConfig.REPLICAS, Map.of()),
        Map.of(),
        List.of());
  }

  /**
   * Returns the list of a new cluster with these members. All nodes compute the same one.
   *
   * @param replicas wanted replicas of each shard
   * @param groups names of the shards, in order
   */
  public MemberList first(int replicas, Collection<String> groups) {
    return with(
        new ReplicaPlacement(replicas, Map.of()).next(List.of(), all.values(), groups, Set.of()));
  }

  /** Returns this list, with a replica of each shard on each node. */
  MemberList everywhere() {
    return with(new ReplicaPlacement(placement.replicas(), Map.of()));
  }

  /** Returns this list with the nodes of each shard, also if all members have all shards. */
  public MemberList withNamedReplicas(Collection<String> groups) {
    Map<String, ReplicaPlacement.Nodes> named = new LinkedHashMap<>(placement.shards());
    groups.forEach(group -> named.putIfAbsent(group, ReplicaPlacement.everywhere(all.values())));
    return with(new ReplicaPlacement(placement.replicas(), named));
  }

  /** Returns this list with another placement. */
  MemberList with(ReplicaPlacement next) {
    return new MemberList(version, all, shards, addition, next, recoveries, skipped);
  }

  /** Returns this list with the addresses of another one, unless they are older. */
  MemberList withAddressesOf(MemberList other) {
    Map<String, Member> next = new TreeMap<>(all);
    next.replaceAll((name, member) -> other.member(name).map(member::withAddressOf).orElse(member));
    return new MemberList(version, next, shards, addition, placement, recoveries, skipped);
  }

  /**
   * Parses a stored list.
   *
   * @throws ApplyException if the value is damaged
   */
  public static MemberList parse(ByteString value) {
    try {
      return of(StoredMembers.parseFrom(value));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new ApplyException("cannot parse the members of the cluster", e);
    }
  }

  /**
   * Converts the stored form.
   *
   * @throws IllegalArgumentException if an address or state is invalid
   */
  public static MemberList of(StoredMembers stored) {
    Map<String, Member> members = new TreeMap<>();
    for (StoredMember member : stored.getMembersList()) {
      members.put(member.getName(), Member.of(member));
    }
    Map<String, ReplicaPlacement.Nodes> placed = new LinkedHashMap<>();
    for (StoredReplicas shard : stored.getPlacementList()) {
      placed.put(
          shard.getGroup(),
          new ReplicaPlacement.Nodes(
              Set.copyOf(shard.getCompleteList()),
              Set.copyOf(shard.getCopyingList()),
              Set.copyOf(shard.getLeavingList())));
    }
    Map<String, RecoveredShard> recoveries = new TreeMap<>();
    for (StoredShardRecovery shard : stored.getRecoveriesList()) {
      recoveries.put(
          shard.getGroup(),
          new RecoveredShard(
              shard.getFirstIndex(), shard.getNode(), shard.getStorage(), shard.getGivenUp()));
    }
    int replicas = stored.getReplicas() == 0 ? ClusterConfig.REPLICAS : stored.getReplicas();
    return new MemberList(
        stored.getVersion(),
        members,
        stored.getShards(),
        new Addition(stored.getShardsAddedMillis(), stored.getFormerShards()),
        new ReplicaPlacement(replicas, placed),
        recoveries,
        stored.getSkippedList());
  }

  /** Returns the stored form. */
  public StoredMembers stored() {
    StoredMembers.Builder stored =
        StoredMembers.newBuilder()
            .setVersion(version)
            .setShards(shards)
            .setShardsAddedMillis(addition.millis())
            .setFormerShards(addition.formerShards())
            .setReplicas(placement.replicas())
            .addAllSkipped(skipped);
    placement
        .shards()
        .forEach((group, nodes) ->
            stored.addPlacement(
                StoredReplicas.newBuilder()
                    .setGroup(group)
                    .addAllComplete(nodes.complete())
                    .addAllCopying(nodes.copying())
                    .addAllLeaving(nodes.leaving())));
    all.values().forEach(member -> stored.addMembers(member.stored()));
    recoveries.forEach((group, shard) ->
        stored.addRecoveries(
            StoredShardRecovery.newBuilder()
                .setGroup(group)
                .setFirstIndex(shard.firstIndex())
                .setNode(shard.node())
                .setStorage(shard.storage())
                .setGivenUp(shard.givenUp())));
    return stored.build();
  }

  /** Returns the next version of this list, with another or a new member. */
  public MemberList with(Member member) {
    Map<String, Member> next = new TreeMap<>(all);
    next.put(member.name(), member);
    return new MemberList(version + 1, next, shards, addition, placement, recoveries, skipped);
  }

  /** Returns the next version of this list, with another number of shards. */
  public MemberList withShards(int number, Addition added) {
    return new MemberList(version + 1, all, number, added, placement, recoveries, skipped);
  }

  /** Returns the next version of this list, with another number of wanted replicas. */
  public MemberList withReplicas(int number) {
    return next(new ReplicaPlacement(number, placement.shards()));
  }

  private MemberList next(ReplicaPlacement changed) {
    return new MemberList(version + 1, all, shards, addition, changed, recoveries, skipped);
  }

  /** Returns the next version of this list, in which a node has copied a shard. */
  public MemberList withCopied(String group, String node) {
    return next(placement.with(group, nodes -> nodes.with(node, true)));
  }

  /** Returns the next version of this list, in which a node has left a shard. */
  public MemberList without(String group, String node) {
    return next(placement.with(group, nodes -> nodes.retain(other -> !other.equals(node))));
  }

  /**
   * Returns the next version of this list, in which a shard continues in a new Raft group.
   *
   * @param copying nodes that copy the first replica
   */
  public MemberList withRecovered(String group, RecoveredShard recovery, Set<String> copying) {
    Map<String, ReplicaPlacement.Nodes> placed = new LinkedHashMap<>(placement.shards());
    placed.put(group, new ReplicaPlacement.Nodes(Set.of(recovery.node()), copying, Set.of()));
    Map<String, RecoveredShard> next = new TreeMap<>(recoveries);
    next.put(group, recovery);
    return new MemberList(
        version + 1,
        all,
        shards,
        addition,
        new ReplicaPlacement(placement.replicas(), placed),
        next,
        skipped);
  }

  /** Returns the next version of this list, in which one more record is skipped. */
  public MemberList withSkipped(SkippedRecord record) {
    return new MemberList(
        version + 1,
        all,
        shards,
        addition,
        placement,
        recoveries,
        Stream.concat(skipped.stream(), Stream.of(record)).toList());
  }

  /** Returns the first log index of the present Raft group with a name; 0 without a recovery. */
  public long firstIndex(String group) {
    RecoveredShard recovery = recoveries.get(group);
    return recovery == null ? 0 : recovery.firstIndex();
  }

  /** Returns the highest {@link #firstIndex} of all groups. */
  public long highestFirstIndex() {
    return recoveries.values().stream().mapToLong(RecoveredShard::firstIndex).max().orElse(0);
  }

  /**
   * Returns this list with the placement that its members need; the same version if it has it.
   *
   * @param before list before the last change
   * @param groups names of the shards, in order
   * @param down members that do not answer
   */
  public MemberList placed(MemberList before, Collection<String> groups, Set<String> down) {
    ReplicaPlacement needed = placement.next(before.all().values(), all.values(), groups, down);
    return needed.equals(placement) ? this : next(needed);
  }

  /**
   * Returns the list of a cluster that one of its nodes continues alone. All others are removed.
   *
   * @param nowMillis current time, for the version: a lost node that returns must not have a later
   *     one, whatever the lost nodes have changed
   */
  public MemberList continuedBy(String node, long nowMillis) {
    Map<String, Member> next = new TreeMap<>();
    all.forEach((name, member) ->
        next.put(
            name, member.with(name.equals(node) ? Member.State.ACTIVE : Member.State.REMOVED)));
    return new MemberList(
        Math.max(version + 1, nowMillis),
        next,
        shards,
        addition,
        everywhere().placement(),
        Map.of(),
        List.of());
  }

  /**
   * Returns the replicas of each shard in a cluster whose members were never changed; 0: one on
   * each node; -1: the members were changed. The nodes of a new cluster compare this number.
   */
  int firstReplicas() {
    return version > 0 ? -1 : placement.shards().isEmpty() ? 0 : placement.replicas();
  }

  /**
   * Returns the nodes that have a replica of a group, or get one, sorted. Those that leave the
   * cluster or the group are left out.
   */
  public Set<String> replicas(String group) {
    Optional<ReplicaPlacement.Nodes> placed = placement.nodes(group);
    return present().stream()
        .filter(member -> member.state() != Member.State.REMOVING)
        .map(Member::name)
        .filter(node -> placed.isEmpty() || placed.get().contains(node))
        .filter(node -> !isLeaving(node, group))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns whether a node has a replica of a group with all data. A node that joins the cluster
   * counts if all nodes have a replica.
   */
  public boolean hasReplica(String node, String group) {
    return placement.nodes(group).map(nodes -> nodes.complete().contains(node)).orElse(true);
  }

  /** Returns whether a node still has a replica of a shard that has enough others. */
  public boolean isLeaving(String node, String group) {
    return placement.nodes(group).filter(nodes -> nodes.leaving().contains(node)).isPresent();
  }

  /** Returns whether a node is a member that neither has nor gets a replica of a shard. */
  public boolean isOutside(String node, String group) {
    return member(node).filter(Member::isPresent).isPresent()
        && placement.nodes(group).filter(nodes -> !nodes.contains(node)).isPresent();
  }

  /**
   * Returns the members of a group whose log contains none yet. A node that copies the group is not
   * among them: it must not vote before the leader has made it a voter.
   */
  public List<Member> firstMembers(String group) {
    Optional<ReplicaPlacement.Nodes> placed = placement.nodes(group);
    return present().stream()
        .filter(member ->
            placed.isEmpty()
                ? member.state() != Member.State.JOINING
                : placed.get().complete().contains(member.name()))
        .toList();
  }

  /** Returns the member or removed node with a name; empty if the name is unknown. */
  public Optional<Member> member(String name) {
    return Optional.ofNullable(all.get(name));
  }

  /** Returns the nodes that belong to the cluster, sorted by name. */
  public Collection<Member> present() {
    return all.values().stream().filter(Member::isPresent).toList();
  }

  /** Returns the names of the nodes in a state. */
  public Set<String> names(Member.State state) {
    return all.values().stream()
        .filter(member -> member.state() == state)
        .map(Member::name)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns whether a node joins or leaves the cluster or a shard. */
  public boolean isChanging() {
    return placement.isChanging() || !names(Member.State.ACTIVE).equals(addresses().keySet());
  }

  /** Returns the Raft addresses of the nodes that belong to the cluster, sorted by name. */
  public Map<String, HostPort> addresses() {
    Map<String, HostPort> addresses = new TreeMap<>();
    present().forEach(member -> addresses.put(member.name(), member.address()));
    return addresses;
  }

  /** Returns whether a node was a member and has left. */
  public boolean isRemoved(String node) {
    return member(node).filter(member -> !member.isPresent()).isPresent();
  }
}
