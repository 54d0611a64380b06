package io.mailraft.queue.recovery;

import static io.mailraft.queue.replica.MemberStore.refusal;

import io.mailraft.api.admin.RecordSkipPlan;
import io.mailraft.api.admin.ShardRecoveryPlan;
import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.MemberStore;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardFactory;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.host.RaftRecovery;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.RecoveredShard;
import io.mailraft.replication.raft.member.ReplicaPlacement;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.util.Comparator;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovery of one shard that has lost its majority, in a running cluster. Only operators begin it.
 *
 * <p>The decision is one change of the list of members: it names a new Raft group ({@link
 * RecoveredShard}), its first replica, and the nodes that copy it. Each node follows the list, now
 * or when it returns. No node leaves the cluster, and no other group changes. The skip of a record
 * that has stopped the replicas is such a change, too.
 */
public final class ShardRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(ShardRecovery.class);

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

  private final NodeReplicas replicas;
  private final MemberStore members;

  public ShardRecovery(NodeReplicas replicas, KeyValueStore entries) {
    this.replicas = replicas;
    this.members = new MemberStore(entries, replicas);
  }

  /**
   * Returns how a shard would be recovered. Changes nothing.
   *
   * @throws QueueException if the shard is unknown, or may still have a majority
   */
  public ShardRecoveryPlan plan(String group) throws QueueException, InterruptedException {
    return plan(group, replicas.members().list());
  }

  private ShardRecoveryPlan plan(String group, MemberList list)
      throws QueueException, InterruptedException {
    int shard = checkOut(group);
    ShardRecoveryPlan.Builder plan = ShardRecoveryPlan.newBuilder().setShard(group);
    if (!replicas.reports().failedRecords(group).isEmpty()) {
      // Any source would stop at the same record.
      return withReplicas(plan.setRecordFailed(true).addAllMissing(list.replicas(group)), list);
    }
    ReplicaPlacement.Nodes nodes =
        list.placement()
            .nodes(group)
            .orElseThrow(() ->
                refusal(
                    "each node has a replica of "
                        + group
                        + ", so it has a majority like the cluster; check the network between the Raft ports"));
    Map<String, ReplicaStatus> answers = ask(shard, group, nodes);
    // The order of Raft's elections.
    Optional<Map.Entry<String, ReplicaStatus>> newest =
        answers.entrySet().stream()
            .max(
                Map.Entry.comparingByValue(
                    Comparator.comparingLong(ReplicaStatus::getLogTerm)
                        .thenComparingLong(ReplicaStatus::getLogIndex)));
    nodes.complete().stream().filter(node -> !answers.containsKey(node)).forEach(plan::addMissing);
    if (newest.isPresent()) {
      ReplicaStatus source = newest.get().getValue();
      checkMinority(group, source.getMembersList(), answers);
      plan.setSource(newest.get().getKey())
          .setCompleteUntilMillis(source.getPosition().getStampMillis())
          .setDeliveries(
              source.getZonesList().stream()
                  .mapToLong(zone ->
                      zone.getQueued() + zone.getClaimed() + zone.getDeferred() + zone.getHeld())
                  .sum());
    }
    return withReplicas(plan, list);
  }

  private ShardRecoveryPlan withReplicas(ShardRecoveryPlan.Builder plan, MemberList list)
      throws QueueException {
    Optional<String> sourceNode = Optional.of(plan.getSource()).filter(node -> !node.isEmpty());
    plan.addAllReplicas(list.placement().forRecovery(sourceNode, candidates(list, sourceNode)));
    if (plan.getReplicasCount() == 0) {
      throw refusal("no active node holds a lease; see \"mailraft status\"");
    }
    return plan.build();
  }

  private int number(String group) throws QueueException {
    List<String> groups = ShardFactory.groups(replicas.shards().size());
    int shard = groups.indexOf(group);
    if (shard < 0) {
      throw new QueueException(
          QueueException.Reason.UNKNOWN,
          "unknown shard " + group + "; the shards are " + String.join(", ", groups));
    }
    return shard;
  }

  /** Returns the number of a shard that is out, in a cluster with a majority. */
  private int checkOut(String group) throws QueueException {
    int shard = number(group);
    if (replicas.groups().getFirst().leader().isEmpty()) {
      throw refusal(
          "the cluster has no majority; start the missing nodes. If most disks are lost, stop all nodes and run \"mailraft node recover\"");
    }
    Optional<String> leader = replicas.shardGroups().get(shard).leader();
    if (leader.isPresent()) {
      throw refusal(
          group
              + " needs no recovery: node "
              + leader.get()
              + " leads it; replace lost nodes with \"mailraft node remove\" and \"mailraft node join\"");
    }
    if (!replicas.availability().isOut(shard)) {
      throw refusal(group + " may be electing a leader; try again in ten seconds");
    }
    return shard;
  }

  /** Returns the status of each replica that answers, by its node. */
  private Map<String, ReplicaStatus> ask(int shard, String group, ReplicaPlacement.Nodes nodes)
      throws QueueException, InterruptedException {
    Set<String> asked = new TreeSet<>(nodes.complete());
    asked.addAll(nodes.copying()); // They can already be voters in Raft.
    Map<String, CompletableFuture<ReplicaStatus>> calls = new TreeMap<>();
    asked.forEach(node ->
        calls.put(
            node,
            replicas
                .peerService(node)
                .status(
                    shard + 1,
                    ReplicaStatusRequest.newBuilder()
                        .setLeaving(nodes.leaving().contains(node))
                        .build())));
    long end = System.nanoTime() + ANSWER_TIMEOUT.toNanos();
    Map<String, ReplicaStatus> answers = new TreeMap<>();
    for (Map.Entry<String, CompletableFuture<ReplicaStatus>> call : calls.entrySet()) {
      String node = call.getKey();
      try {
        answers.put(node, call.getValue().get(end - System.nanoTime(), TimeUnit.NANOSECONDS));
      } catch (ExecutionException | TimeoutException e) {
        call.getValue().cancel(false);
        LOG.debug("no status of a replica group={} node={}", group, node, e);
        boolean hasNoReplica = e.getCause() instanceof IllegalArgumentException;
        if (!hasNoReplica
            && replicas.control().current().node(node).filter(NodeRecord::live).isPresent()) {
          throw refusal(
              "node "
                  + node
                  + " has a replica of "
                  + group
                  + " and runs, but does not answer; repair its network, or stop it");
        }
      }
    }
    return answers;
  }

  private static void checkMinority(
      String group, List<String> voters, Map<String, ReplicaStatus> answers) throws QueueException {
    if (answers.values().stream().anyMatch(status -> !status.getLeader().isEmpty())) {
      throw refusal(group + " needs no recovery: it has a leader; see \"mailraft status\"");
    }
    List<String> running = voters.stream().filter(answers::containsKey).sorted().toList();
    if (running.size() > voters.size() / 2) {
      throw refusal(
          group
              + " has a majority: its replicas on "
              + String.join(", ", running)
              + " answer; check their disks, and the network between their Raft ports");
    }
  }

  /** Returns the running members, and the source. */
  private List<Member> candidates(MemberList list, Optional<String> source) {
    Set<String> running = new TreeSet<>(list.names(Member.State.ACTIVE));
    replicas.deadNodes(running).forEach(running::remove);
    source.ifPresent(running::add);
    return running.stream().flatMap(node -> list.member(node).stream()).toList();
  }

  /**
   * Recovers a shard. Returns when the decision is committed; the nodes follow it within seconds.
   *
   * @param source source of the plan that the operator has confirmed; empty: all mail is lost
   * @return the plan that is carried out
   * @throws QueueException as for {@link #plan}, if the plan has another source by now, or if the
   *     result is unknown after the timeout
   */
  public ShardRecoveryPlan recover(String group, Optional<String> source)
      throws QueueException, InterruptedException {
    MemberList planned = replicas.members().list();
    ShardRecoveryPlan plan = plan(group, planned);
    if (!plan.getSource().equals(source.orElse(""))) {
      throw refusal(
          plan.getSource().isEmpty()
              ? "no replica of "
                  + group
                  + " answers; start a node that has one, or run "
                  + ShellCommand.inQuotes("mailraft shard give-up %s", group)
              : "node "
                  + plan.getSource()
                  + " has the newest replica of "
                  + group
                  + "; run "
                  + ShellCommand.inQuotes("mailraft shard recover %s", group));
    }
    String first = plan.getReplicas(0);
    long storage =
        replicas
            .host()
            .storageNumber(first)
            .orElseThrow(() ->
                refusal(
                    "the data directory of node "
                        + first
                        + " is not known here yet; run the command on that node"));
    Set<String> copying = Set.copyOf(plan.getReplicasList().subList(1, plan.getReplicasCount()));
    var _ =
        members.changeList(list -> {
          if (list.version() != planned.version()) {
            throw refusal("the members of the cluster have just changed; repeat the command");
          }
          long firstIndex =
              RaftRecovery.nextIndex(replicas.groups().getFirst().applied().index(), list);
          return list.withNamedReplicas(ShardFactory.groups(replicas.shards().size()))
              .withRecovered(
                  group, new RecoveredShard(firstIndex, first, storage, source.isEmpty()), copying);
        });
    return plan;
  }

  /**
   * Returns the record that has stopped a shard. Changes nothing.
   *
   * @throws QueueException if there is none, or a skip is not the remedy
   */
  public RecordSkipPlan planSkip(String group) throws QueueException {
    return skipPlan(failedRecord(group));
  }

  /**
   * Makes all replicas skip a record. Returns when the decision is committed.
   *
   * @param record record of the plan that the operator has confirmed
   * @throws QueueException as for {@link #planSkip}, if the plan has another record by now, or if
   *     the result is unknown after the timeout
   */
  public RecordSkipPlan skip(String group, String record) throws QueueException {
    FailedRecord failed = failedRecord(group);
    RecordSkipPlan plan = skipPlan(failed);
    if (!plan.getRecord().equals(record)) {
      throw refusal(group + " has stopped at " + plan.getRecord() + "; repeat the command");
    }
    var _ =
        members.changeList(list ->
            list.skipped().contains(failed.getPlace())
                ? list
                : list.withSkipped(failed.getPlace()));
    return plan;
  }

  private RecordSkipPlan skipPlan(FailedRecord failed) {
    String group = failed.getPlace().getGroup();
    return RecordSkipPlan.newBuilder()
        .setShard(group)
        .setRecord(FailedRecordException.describe(failed.getPlace()))
        .setIndex(failed.getPlace().getIndex())
        .setKind(failed.getKind())
        .setError(failed.getError())
        .setLoss(failed.getLoss())
        .addAllNodes(replicas.reports().failedRecords(group).keySet())
        .build();
  }

  private FailedRecord failedRecord(String group) throws QueueException {
    int shard = number(group);
    MemberList list = replicas.members().list();
    Map<String, FailedRecord> stopped = replicas.reports().failedRecords(group);
    FailedRecord failed =
        stopped.values().stream()
            .filter(record -> !list.skipped().contains(record.getPlace()))
            .max(Comparator.comparingLong(record -> record.getPlace().getIndex()))
            .orElseThrow(() -> refusal("no record stops " + group + "; see \"mailraft status\""));
    String failure =
        "on "
            + String.join(", ", stopped.keySet())
            + ", "
            + FailedRecordException.describe(failed)
            + ": "
            + failed.getError();
    if (replicas.reports().all().values().stream()
        .anyMatch(report ->
            report.getAppliedIndexesOrDefault(group, -1) >= failed.getPlace().getIndex())) {
      throw refusal(
          failure
              + ". Another node has applied it, so it cannot be skipped. Restart the named nodes with the version of the others; if the error returns, run \"mailraft node rejoin\" there");
    }
    if (failed.getKind().isEmpty()) {
      throw refusal(
          failure
              + ". No single record causes this. Restart the named nodes; if the error returns, save the mail with \"mailraft backup --data-dir\", and run \"mailraft shard give-up\"");
    }
    if (2 * stopped.size() < list.replicas(group).size() && !replicas.availability().isOut(shard)) {
      throw refusal(failure + ". The other replicas may still apply it; try again in ten seconds");
    }
    return failed;
  }
}
