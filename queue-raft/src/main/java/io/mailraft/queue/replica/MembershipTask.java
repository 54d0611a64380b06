package io.mailraft.queue.replica;

import io.mailraft.api.link.ClaimsQuestion;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RenewLeases;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.ReplicaPlacement;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that brings the members of the Raft groups in line with the list of members.
 *
 * <p>The groups change one after the other, the control group first, and each by one node at a
 * time. The leader of a group changes it. When all groups have changed, the leader of the control
 * group updates the list. The task only compares the list with the groups and keeps no state. So
 * after a crash or an election, the next leader continues.
 *
 * <p>A leader can have an old copy of the list. So it writes a record to the control group and
 * waits for it before each change. A replica can have old members of its group, so the same is done
 * before the list is updated.
 *
 * <p>If a node leaves a shard of which only some nodes have a replica, another one copies the shard
 * first ({@link ReplicaPlacement}).
 *
 * <p>Nothing changes while a shard has no leader. All nodes must open a new shard with the same
 * members ({@link io.mailraft.replication.raft.host.RaftHost#open}).
 */
public final class MembershipTask {
  public static final Duration INTERVAL = Duration.ofMillis(500);

  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final Duration QUESTION_TIMEOUT = Duration.ofSeconds(2);
  private static final Logger LOG = LoggerFactory.getLogger(MembershipTask.class);

  private final NodeReplicas replicas;
  private final ControlStateMachine control;
  private final MemberStore members;

  /** What the change of a node waits for, by the name of the node. */
  private volatile Map<String, String> obstacles = Map.of();

  public MembershipTask(NodeReplicas replicas, MemberStore members) {
    this.replicas = replicas;
    this.control = replicas.control();
    this.members = members;
  }

  /** Called once per {@link #INTERVAL}. Blocks during a change. */
  public void review() throws InterruptedException {
    try {
      if (replicas.groups().getFirst().leading() && replicas.hasAllShards()) {
        members.refresh();
      }
      MemberList list = control.current().members();
      if (list.version() > 0 && list.isChanging()) {
        step();
      } else {
        report(Map.of());
      }
    } catch (QueueException | IOException e) {
      LOG.info("membership change failed, retrying reason=\"{}\"", e.getMessage());
    }
  }

  /** Changes the first group that differs from the list, if this node leads it. */
  private void step() throws QueueException, IOException, InterruptedException {
    if (!replicas.hasAllShards()) {
      return;
    }
    Map<String, String> waiting = new TreeMap<>();
    for (RaftGroupHandle group : replicas.groups()) {
      Optional<GroupMembers> now = group.members();
      if (now.isEmpty() || !now.get().committed()) {
        report(waiting);
        return;
      }
      if (next(group, now.get().nodes(), control.current().members(), waiting).isEmpty()) {
        continue;
      }
      report(waiting);
      if (group.leading()) {
        change(group);
      }
      return;
    }
    for (Member member : control.current().members().present()) {
      members
          .replacementRefusal(member)
          .ifPresent(reason ->
              waiting.put(
                  member.name(), "node " + member.replaces() + " cannot leave yet: " + reason));
    }
    report(waiting);
    if (replicas.groups().getFirst().leading()
        && (!copied().isEmpty()
            || !left().isEmpty()
            || completed().stream().anyMatch(member -> !waiting.containsKey(member.name())))) {
      if (confirmAll()) {
        finish();
      }
    }
  }

  /** Replaces the obstacles. One that was not found again must not stay while a group changes. */
  private void report(Map<String, String> waiting) {
    if (!waiting.equals(obstacles)) {
      waiting.forEach((node, reason) -> LOG.info("node waits node={} reason=\"{}\"", node, reason));
    }
    obstacles = Map.copyOf(waiting);
  }

  private void change(RaftGroupHandle group)
      throws QueueException, IOException, InterruptedException {
    confirm(0);
    if (!replicas.hasAllShards()) {
      return;
    }
    MemberList list = control.current().members();
    Set<String> now = group.members().map(GroupMembers::nodes).orElse(Set.of());
    Optional<Set<String>> next = next(group, now, list, new TreeMap<>());
    if (next.isEmpty()) {
      return;
    }
    LOG.info("changing a group group={} nodes={} next={}", group.name(), now, next.get());
    replicas
        .host()
        .changeMembers(
            group.name(),
            now,
            next.get().stream().flatMap(name -> list.member(name).stream()).toList());
    LOG.info("group changed group={} nodes={}", group.name(), next.get());
  }

  /**
   * Returns the members of a group after the next step; empty if there is nothing to do now.
   *
   * @param waiting gets the nodes that cannot join or leave yet, with the reason
   */
  private Optional<Set<String>> next(
      RaftGroupHandle handle, Set<String> now, MemberList list, Map<String, String> waiting)
      throws InterruptedException {
    String group = handle.name();
    Set<String> next = new TreeSet<>(now);
    Optional<String> successor = Optional.empty();
    for (String node : list.replicas(group)) {
      if (!now.contains(node)) {
        if (replicas.isConnected(node)) {
          next.add(node);
          return Optional.of(next);
        }
        waiting.put(node, "it has not started yet, or cannot be reached");
        // Other nodes do not wait for a new one that may never start.
        if (list.member(node).filter(member -> member.state() == Member.State.ACTIVE).isPresent()) {
          successor = Optional.of(node);
        }
      } else if (!list.hasReplica(node, group)) {
        return Optional.empty(); // The list must be updated first, because nodes start with it.
      }
    }
    for (String node : now) {
      boolean leaves =
          list.member(node).filter(member -> member.state() != Member.State.REMOVING).isEmpty()
              || list.isRemoved(node);
      if (leaves) {
        // A node that does not run has no replica that would be worth the wait.
        Optional<String> obstacle =
            successor.isPresent() && replicas.isConnected(node)
                ? successor.map(
                    other -> "node " + other + ", which is to copy " + group + ", does not answer")
                : obstacle(node);
        if (obstacle.isEmpty()) {
          next.remove(node);
          return Optional.of(next);
        }
        waiting.put(node, obstacle.get());
      } else if (list.isLeaving(node, group)
          && !handle.leader().equals(Optional.of(node))
          && list.replicas(group).stream().allMatch(replicas::isConnected)) {
        next.remove(node);
        return Optional.of(next);
      }
    }
    return Optional.empty();
  }

  /** Returns why a node cannot leave the groups yet; empty if it can. */
  private Optional<String> obstacle(String node) throws InterruptedException {
    if (replicas.groups().stream().anyMatch(group -> group.leader().equals(Optional.of(node)))) {
      return Optional.of("it still leads a group");
    }
    if (control.current().node(node).filter(NodeRecord::live).isEmpty()) {
      return Optional.empty();
    }
    NodeQuestion question =
        NodeQuestion.newBuilder().setClaims(ClaimsQuestion.getDefaultInstance()).build();
    CompletableFuture<NodeAnswer> answer = replicas.peerService(node).ask(question);
    try {
      int claims =
          answer.get(QUESTION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).getClaims().getClaims();
      return claims == 0
          ? Optional.empty()
          : Optional.of("it completes " + claims + (claims == 1 ? " delivery" : " deliveries"));
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("no answer from a node that leaves node={}", node, e);
      return Optional.of("it does not answer; its deliveries return when its lease expires");
    }
  }

  /** Waits until this node has applied all earlier decisions of a group. */
  private void confirm(int group) throws QueueException {
    Record record =
        group == 0
            ? Record.newBuilder().setRenew(RenewLeases.getDefaultInstance()).build()
            : Record.newBuilder().setDropUploads(DropUploads.getDefaultInstance()).build();
    var _ = replicas.client(group).decide(record, TIMEOUT);
  }

  /**
   * Waits until this node knows the present members of all groups.
   *
   * @return false if a replica of another node has not applied all earlier decisions in time
   */
  private boolean confirmAll() throws QueueException, InterruptedException {
    for (int number = 0; number < replicas.groups().size(); number++) {
      confirm(number);
      RaftGroupHandle group = replicas.groups().get(number);
      long index = group.applied().index();
      long end = System.nanoTime() + TIMEOUT.toNanos();
      // Only replicas of other nodes can be older. They are asked periodically.
      while (group.members().filter(members -> members.index() >= index).isEmpty()) {
        if (System.nanoTime() - end >= 0) {
          return false;
        }
        TimeUnit.MILLISECONDS.sleep(50); // The status has no notification.
      }
    }
    return true;
  }

  /** Returns the committed members of each group, according to this node; empty if one changes. */
  private Map<String, Set<String>> committed() {
    Map<String, Set<String>> committed = new TreeMap<>();
    for (RaftGroupHandle group : replicas.groups()) {
      group
          .members()
          .filter(GroupMembers::committed)
          .ifPresent(members -> committed.put(group.name(), members.nodes()));
    }
    return replicas.hasAllShards() && committed.size() == replicas.groups().size()
        ? committed
        : Map.of();
  }

  private record Replica(String group, String node) {}

  /** Returns the replicas that vote in their shard, and still copy it according to the list. */
  private List<Replica> copied() {
    return find(ReplicaPlacement.Nodes::copying, true);
  }

  /** Returns the replicas that do not vote any more, and still leave according to the list. */
  private List<Replica> left() {
    return find(ReplicaPlacement.Nodes::leaving, false);
  }

  private List<Replica> find(Function<ReplicaPlacement.Nodes, Set<String>> listed, boolean votes) {
    List<Replica> found = new ArrayList<>();
    ReplicaPlacement placement = control.current().members().placement();
    committed()
        .forEach((group, voters) ->
            placement.nodes(group).map(listed).orElse(Set.of()).stream()
                .filter(node -> voters.contains(node) == votes)
                .forEach(node -> found.add(new Replica(group, node))));
    return found;
  }

  /** Returns the members that have joined or left all groups, according to this node. */
  private List<Member> completed() {
    Map<String, Set<String>> groups = committed();
    MemberList list = control.current().members();
    if (groups.isEmpty()) {
      return List.of();
    }
    return list.present().stream()
        .filter(member ->
            switch (member.state()) {
              case JOINING ->
                  groups.entrySet().stream()
                      .allMatch(group ->
                          group.getValue().contains(member.name())
                              || !list.replicas(group.getKey()).contains(member.name()));
              case REMOVING ->
                  groups.values().stream().noneMatch(nodes -> nodes.contains(member.name()));
              case ACTIVE, REMOVED -> false;
            })
        .toList();
  }

  /**
   * Updates the list for the nodes that have copied or left a shard, or have joined or left all
   * groups.
   */
  private void finish() throws QueueException, InterruptedException {
    Map<String, Long> indexes = new TreeMap<>();
    List<Replica> left = left();
    replicas.groups().forEach(group -> indexes.put(group.name(), group.applied().index()));
    for (Replica old : left) {
      if (!awaitReplicas(old.group(), indexes.getOrDefault(old.group(), 0L))) {
        continue;
      }
      var _ =
          members.changeList(list ->
              list.isLeaving(old.node(), old.group())
                  ? list.without(old.group(), old.node())
                  : list);
      LOG.info("node has left a shard node={} group={}", old.node(), old.group());
    }
    for (Replica copy : copied()) {
      var _ =
          members.changeList(list ->
              list.hasReplica(copy.node(), copy.group())
                  ? list
                  : list.withCopied(copy.group(), copy.node()));
      LOG.info("node has copied a shard node={} group={}", copy.node(), copy.group());
    }
    for (Member member : completed()) {
      String name = member.name();
      if (member.state() == Member.State.REMOVING) {
        if (set(name, Member.State.REMOVING, Member.State.REMOVED)) {
          LOG.info("node has left the cluster node={}", name);
        }
      } else if (removeReplaced(member) && set(name, Member.State.JOINING, Member.State.ACTIVE)) {
        LOG.info("node has joined the cluster node={}", name);
      }
    }
  }

  /**
   * Waits briefly until all remaining replicas have applied an index. A deleted replica forgets its
   * vote, so none of them may still count it as a voter.
   */
  private boolean awaitReplicas(String group, long index) throws InterruptedException {
    MemberList list = control.current().members();
    long end = System.nanoTime() + QUESTION_TIMEOUT.toNanos();
    for (String node : list.replicas(group)) {
      while (list.hasReplica(node, group)
          && replicas
              .reports()
              .of(node)
              .filter(report -> report.getAppliedIndexesOrDefault(group, -1) >= index)
              .isEmpty()) {
        if (System.nanoTime() - end >= 0) {
          return false;
        }
        TimeUnit.MILLISECONDS.sleep(50); // The reports are requested periodically.
      }
    }
    return true;
  }

  /**
   * Begins the removal of the node that a new one replaces.
   *
   * @return false if the removal is refused now; the new node is joining until it is accepted
   */
  private boolean removeReplaced(Member successor) throws QueueException {
    if (!members.isReplacementPending(successor)) {
      return true;
    }
    try {
      var _ =
          members.remove(
              successor.replaces(), Optional.of(successor.name()), node -> Optional.empty());
      return true;
    } catch (QueueException e) {
      if (e.reason() != QueueException.Reason.INVALID) {
        throw e;
      }
      LOG.info(
          "replaced node is not removed yet node={} replacedBy={} reason=\"{}\"",
          successor.replaces(),
          successor.name(),
          e.getMessage());
      return false;
    }
  }

  private boolean set(String name, Member.State from, Member.State to) throws QueueException {
    return members.change(list -> {
      Member member =
          list.member(name)
              .orElseThrow(
                  () -> new QueueException(QueueException.Reason.UNKNOWN, "no node " + name));
      return member.state() == from ? member.with(to) : member;
    });
  }

  /** Returns what the change of a node waits for, as known to this node; empty: nothing. */
  public String obstacleOf(String node) {
    List<Integer> out = replicas.availability().out();
    boolean changes =
        control
            .current()
            .members()
            .member(node)
            .filter(member -> member.isPresent() && member.state() != Member.State.ACTIVE)
            .isPresent();
    if (changes && !out.isEmpty()) {
      return "shard-" + out.getFirst() + " has no majority; see \"mailraft status\"";
    }
    return obstacles.getOrDefault(node, "");
  }
}
