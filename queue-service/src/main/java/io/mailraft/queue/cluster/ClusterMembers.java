package io.mailraft.queue.cluster;

import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.MemberStore;
import io.mailraft.queue.replica.MembershipTask;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.submit.UploadFactory;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Replicated list of the members of the cluster. Changes return when they are stored and this node
 * has applied them. The leaders of the Raft groups then follow the list ({@link MembershipTask}).
 * Thread-safe.
 *
 * <p>The settings name the first members. The list is stored with the first change.
 */
public final class ClusterMembers {
  /**
   * Maximum number of shards after an addition. Each needs memory and threads on every node, and
   * cannot be removed.
   */
  public static final int SHARDS_MAX = 16;

  private final MemberStore store;
  private final CurrentMembers current;
  private final Drains drains;
  private final InstantSource clock;
  private final NodeReplicas replicas;
  private final MembershipTask task;

  public ClusterMembers(
      KeyValueStore entries, Drains drains, NodeReplicas replicas, InstantSource clock) {
    this.store = new MemberStore(entries, replicas);
    this.current = replicas.members();
    this.drains = drains;
    this.clock = clock;
    this.replicas = replicas;
    this.task = new MembershipTask(replicas, store);
  }

  /** Returns the members and the placement of the shards, as known to this node. */
  public MemberList current() {
    return current.list();
  }

  /** Returns all members, and the removed nodes, sorted by name. */
  public List<Member> list() {
    return List.copyOf(current.list().all().values());
  }

  /** Returns the member or removed node with a name. */
  public Optional<Member> member(String name) {
    return current.list().member(name);
  }

  /** Returns what the change of a node waits for; empty: nothing that this node knows of. */
  public String obstacle(String name) {
    return task.obstacleOf(name);
  }

  /** Returns the number of shards of the cluster, as known to this node. */
  public int shards() {
    return Math.max(replicas.shards().size(), current.list().shards());
  }

  /**
   * Increases the number of shards. All nodes open the new ones while they run. New mail is stored
   * in them as soon as they have leaders.
   *
   * @param number number of shards after the change, at most {@link #SHARDS_MAX}
   * @return false if the cluster has this number already
   * @throws QueueException if the cluster has more shards, a node joins or leaves, a node is too
   *     old, or the result is unknown after the timeout
   */
  public boolean addShards(int number) throws QueueException {
    if (number < 1 || number > SHARDS_MAX) {
      throw MemberStore.refusal(
          "%d shards are not possible: a running cluster can grow to at most %d, and has %d"
              .formatted(number, SHARDS_MAX, shards()));
    }
    return store.changeList(list -> {
      int present = Math.max(replicas.shards().size(), list.shards());
      if (number < present) {
        throw MemberStore.refusal(
            "the cluster has "
                + present
                + " shards, and their number cannot be reduced, because message ids contain"
                + " the shard");
      }
      if (number == present) {
        return list;
      }
      Optional<Member> changing =
          list.present().stream()
              .filter(member -> member.state() != Member.State.ACTIVE)
              .findFirst();
      if (changing.isPresent()) {
        throw MemberStore.refusal(
            "node "
                + changing.get().name()
                + (changing.get().state() == Member.State.JOINING ? " joins" : " leaves")
                + " the cluster; add shards afterwards");
      }
      if (list.placement().isChanging()) {
        throw MemberStore.refusal("a node copies or leaves a shard; add shards afterwards");
      }
      long now = clock.millis();
      return list.withShards(
          number, new MemberList.Addition(now, UploadFactory.fewestShards(list, present, now)));
    });
  }

  /** Returns the nodes that have a complete replica of a group, sorted. */
  public List<String> replicas(String group) {
    MemberList list = current.list();
    return list.addresses().keySet().stream().filter(node -> list.hasReplica(node, group)).toList();
  }

  /** Returns the nodes that copy a group, sorted. A node that joins the cluster can be missing. */
  public List<String> copying(String group) {
    return current
        .list()
        .placement()
        .nodes(group)
        .map(nodes -> List.copyOf(nodes.copying()))
        .orElse(List.of());
  }

  /** Returns those of the {@link #replicas} of a group that will be deleted, sorted. */
  public List<String> leaving(String group) {
    return replicas(group).stream().filter(node -> current.list().isLeaving(node, group)).toList();
  }

  /**
   * Changes the wanted replicas of each shard. Nodes copy or delete replicas in the background.
   *
   * @param number wanted replicas, {@link ClusterConfig#REPLICAS_MIN} to {@link
   *     ClusterConfig#REPLICAS_MAX}; effective only with as many nodes
   * @return false if the cluster has this number already
   * @throws QueueException if the number is not allowed, or the result is unknown after the timeout
   */
  public boolean setReplicas(int number) throws QueueException {
    if (number < ClusterConfig.REPLICAS_MIN || number > ClusterConfig.REPLICAS_MAX) {
      throw MemberStore.refusal(
          "%d replicas are not possible: a shard has %d to %d"
              .formatted(number, ClusterConfig.REPLICAS_MIN, ClusterConfig.REPLICAS_MAX));
    }
    return store.changeList(
        list -> list.placement().replicas() == number ? list : list.withReplicas(number));
  }

  /** Changes the groups that this node leads. Called periodically. */
  public void review() throws InterruptedException {
    task.review();
  }

  /** Returns the nodes that belong to the cluster, sorted by name. */
  public List<Member> present() {
    return List.copyOf(current.list().present());
  }

  /**
   * Admits a new node. The node becomes a voter after it has started and copied all data. Until
   * then, the majorities of the groups do not depend on it. Has no effect if the node was admitted
   * before with the same address.
   *
   * @param rack see {@link Member#rack}
   * @param replaced member that is removed when the new node is active; empty: none
   * @param keys see {@link Member#keys}
   * @throws QueueException if the name or address is in use, the replaced node is unknown, or the
   *     result is unknown after the timeout. {@link Reason#BUSY}: another machine joins with this
   *     name
   */
  public void add(
      String name, HostPort address, String rack, Optional<String> replaced, Set<String> keys)
      throws QueueException {
    var _ =
        store.change(list -> {
          Optional<Member> before = list.member(name).filter(Member::isPresent);
          if (before.filter(member -> member.state() != Member.State.JOINING).isPresent()) {
            throw MemberStore.refusal(
                "node "
                    + name
                    + " is a member already; choose another node.id, or run \"mailraft node"
                    + " rejoin\" if the node has lost its data");
          }
          if (before.filter(member -> !member.address().equals(address)).isPresent()) {
            throw new QueueException(
                Reason.BUSY,
                "another machine joins as node "
                    + name
                    + " with the address "
                    + before.get().address()
                    + "; choose another name, or run "
                    + ShellCommand.inQuotes("mailraft node remove %s", name)
                    + " first");
          }
          checkFree(list, name, address);
          if (replaced.isPresent()) {
            checkReplaced(list, name, replaced.get());
          }
          long generation =
              before
                  .map(Member::generation)
                  .orElseGet(() ->
                      Math.max(
                          clock.millis(),
                          1 + list.member(name).map(Member::generation).orElse(0L)));
          return new Member(
              name, address, 0, rack, Member.State.JOINING, generation, replaced.orElse(""), keys);
        });
  }

  private static void checkReplaced(MemberList list, String name, String replaced)
      throws QueueException {
    if (replaced.equals(name)) {
      throw MemberStore.refusal(
          "node "
              + name
              + " cannot replace itself; run \"mailraft node rejoin\" on it, or choose another"
              + " node.id");
    }
    if (list.member(replaced).filter(Member::isPresent).isEmpty()) {
      throw MemberStore.unknown(list, replaced);
    }
  }

  /**
   * Changes the Raft address of a member. The member uses the new address after its next start.
   *
   * @throws QueueException as for {@link #checkAddress}, or if the member is unknown, or the result
   *     is unknown after the timeout
   */
  public void changeAddress(String name, HostPort address) throws QueueException {
    var _ =
        store.change(list -> {
          checkAddress(list, name, address);
          return MemberStore.present(list, name).with(address);
        });
  }

  /**
   * Sets the {@link Member#keys} of a member. All nodes close its connections with other keys.
   *
   * @throws QueueException if the member is unknown, or the result is unknown after the timeout
   */
  public void setKeys(String name, Set<String> keys) throws QueueException {
    var _ = store.change(list -> MemberStore.present(list, name).withKeys(keys));
  }

  /**
   * Checks whether a member can get another address.
   *
   * @throws QueueException if another member has this address, or there are only two members
   */
  public void checkAddress(String name, HostPort address) throws QueueException {
    checkAddress(current.list(), name, address);
  }

  private static void checkAddress(MemberList list, String name, HostPort address)
      throws QueueException {
    checkFree(list, name, address);
    boolean changes =
        list.member(name).filter(member -> !member.address().equals(address)).isPresent();
    if (changes && list.present().size() == 2) {
      throw MemberStore.refusal(
          "with two nodes, a changed address can leave the cluster without a leader, because the other"
              + " node still uses the old one; add a third node first");
    }
  }

  private static void checkFree(MemberList list, String name, HostPort address)
      throws QueueException {
    for (Member other : list.present()) {
      if (!other.name().equals(name) && other.address().equals(address)) {
        throw MemberStore.refusal(address + " is already the address of node " + other.name());
      }
    }
  }

  /**
   * Removes a member. It first completes its deliveries.
   *
   * @param force also remove the last node that delivers for a zone
   * @return false if the member is being removed already, or was removed
   * @throws QueueException if the member is unknown, the cluster would lose its majority, mail of a
   *     zone would wait, or the result is unknown after the timeout
   */
  public boolean remove(String name, boolean force) throws QueueException {
    if (current.list().isRemoved(name)) {
      return false;
    }
    return store.remove(name, Optional.empty(), force ? node -> Optional.empty() : drains::refusal);
  }
}
