package io.mailraft.queue.replica;

import io.mailraft.api.link.HealthReport;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Changes of the stored members of the cluster. The first change stores the members of the
 * settings.
 */
public final class MemberStore {
  private final KeyValueStore entries;
  private final CurrentMembers current;
  private final NodeReplicas replicas;

  public MemberStore(KeyValueStore entries, NodeReplicas replicas) {
    this.entries = entries;
    this.current = replicas.members();
    this.replicas = replicas;
  }

  /** Change of one member. */
  @FunctionalInterface
  public interface Change {
    /**
     * Returns the changed member, or the same one if nothing is to be done.
     *
     * @throws QueueException if the change is refused
     */
    Member apply(MemberList list) throws QueueException;
  }

  /**
   * Changes a member. Repeats the change with the newest list if another writer was faster.
   *
   * @return whether the list has changed
   */
  public boolean change(Change change) throws QueueException {
    return changeList(list -> {
      Member next = change.apply(list);
      return list.member(next.name()).filter(next::equals).isPresent() ? list : list.with(next);
    });
  }

  /** Change of the list. */
  @FunctionalInterface
  public interface ListChange {
    /**
     * Returns the next version of the list, or the same one if nothing is to be done.
     *
     * @throws QueueException if the change is refused
     */
    MemberList apply(MemberList list) throws QueueException;
  }

  /**
   * Changes the list. Repeats the change with the newest list if another writer was faster.
   *
   * @return whether the list has changed
   */
  public boolean changeList(ListChange change) throws QueueException {
    return entries
        .update(
            ControlStateMachine.MEMBERS,
            ControlStateMachine.MEMBERS_KEY,
            stored -> {
              MemberList list = stored.orElseGet(current::replicated);
              CommittedChanges.imply(
                  ControlStateMachine.MEMBERS, ControlStateMachine.MEMBERS_KEY, list);
              MemberList next = change.apply(list);
              return next.version() == list.version() ? stored : Optional.of(placed(next, list));
            })
        .changed();
  }

  private MemberList placed(MemberList next, MemberList before) {
    Set<String> down = new TreeSet<>(before.names(Member.State.ACTIVE));
    down.retainAll(replicas.unreachableNodes());
    return next.placed(
        before, ShardFactory.groups(Math.max(replicas.shards().size(), next.shards())), down);
  }

  /**
   * Stores the racks and addresses that the nodes report, and the placement that the running nodes
   * allow. Writes nothing if the list has both.
   */
  void refresh() throws QueueException {
    MemberList known = current.replicated();
    if (refreshed(known).version() != known.version()) {
      var _ = changeList(this::refreshed);
    }
  }

  private MemberList refreshed(MemberList list) {
    MemberList next = list;
    for (Member member : list.present()) {
      Member reported =
          current
              .list()
              .member(member.name())
              .filter(known -> known.moves() > member.moves())
              .map(member::withAddressOf)
              .orElse(member)
              .withRack(
                  replicas
                      .reports()
                      .of(member.name())
                      .map(HealthReport::getRack)
                      .orElse(member.rack()));
      next = reported.equals(member) ? next : next.with(reported);
    }
    // Otherwise the list can come from the settings of this node alone.
    return next.version() == 0 ? next : placed(next, list);
  }

  /**
   * Begins the removal of a member.
   *
   * @param successor joining node that is a voter in all groups and replaces the member
   * @param check returns why an active member must stay; empty if it need not
   * @return false if the removal has begun before
   * @throws QueueException if the removal is refused, or the result is unknown after the timeout
   */
  public boolean remove(
      String name, Optional<String> successor, Function<String, Optional<String>> check)
      throws QueueException {
    return change(list -> {
      Member member = present(list, name);
      if (member.state() == Member.State.REMOVING) {
        return member;
      }
      Optional<String> refusal = majorityRefusal(list, name, successor);
      if (refusal.isEmpty() && member.state() == Member.State.ACTIVE) {
        refusal = check.apply(name);
      }
      if (refusal.isPresent()) {
        throw refusal(refusal.get());
      }
      return member.with(Member.State.REMOVING);
    });
  }

  /** Returns whether a joining node replaces a member whose removal has not begun yet. */
  boolean isReplacementPending(Member successor) {
    return successor.state() == Member.State.JOINING
        && current
            .list()
            .member(successor.replaces())
            .filter(replaced -> replaced.state() != Member.State.REMOVING)
            .filter(Member::isPresent)
            .isPresent();
  }

  /**
   * Returns why the member that a joining node replaces cannot be removed yet; empty if it can, or
   * if there is none.
   */
  Optional<String> replacementRefusal(Member successor) {
    return isReplacementPending(successor)
        ? majorityRefusal(current.list(), successor.replaces(), Optional.of(successor.name()))
        : Optional.empty();
  }

  /** Returns why a group would have no majority without a member; empty if all would have one. */
  private Optional<String> majorityRefusal(
      MemberList list, String name, Optional<String> successor) {
    Set<String> remaining = new TreeSet<>(list.names(Member.State.ACTIVE));
    successor.ifPresent(remaining::add);
    remaining.remove(name);
    if (remaining.isEmpty()) {
      return Optional.of(
          "node "
              + name
              + " is the last active member, so its mail would be lost; add another node"
              + " first");
    }
    return majorityRefusal("the cluster", name, remaining)
        .or(() ->
            list.placement().shards().entrySet().stream()
                .filter(shard -> shard.getValue().complete().contains(name))
                .flatMap(shard -> shardRefusal(list, shard.getKey(), name).stream())
                .findFirst());
  }

  private Optional<String> shardRefusal(MemberList list, String shard, String name) {
    Set<String> remaining = list.replicas(shard);
    remaining.removeIf(node -> node.equals(name) || !list.hasReplica(node, shard));
    return remaining.isEmpty()
        ? Optional.of("node " + name + " has the only complete replica of " + shard + "; try later")
        : majorityRefusal(shard, name, remaining)
            .map(reason ->
                replicas.availability().isOut(ShardFactory.number(shard))
                    ? shard
                        + " has no majority; start its nodes, or run "
                        + ShellCommand.inQuotes("mailraft shard recover %s", shard)
                        + " first"
                    : reason);
  }

  private Optional<String> majorityRefusal(String group, String name, Set<String> remaining) {
    List<String> down = replicas.deadNodes(remaining);
    int majority = remaining.size() / 2 + 1;
    return remaining.size() - down.size() >= majority
        ? Optional.empty()
        : Optional.of(
            "without node "
                + name
                + ", "
                + group
                + " would have no majority, because these nodes do not run: "
                + String.join(", ", down)
                + "; start or remove them first");
  }

  public static Member present(MemberList list, String name) throws QueueException {
    return list.member(name).filter(Member::isPresent).orElseThrow(() -> unknown(list, name));
  }

  public static QueueException unknown(MemberList list, String name) {
    return new QueueException(
        Reason.UNKNOWN,
        "unknown node " + name + "; the nodes are " + String.join(", ", list.addresses().keySet()));
  }

  public static QueueException refusal(String text) {
    return new QueueException(Reason.INVALID, text);
  }
}
