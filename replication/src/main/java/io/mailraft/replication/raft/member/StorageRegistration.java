package io.mailraft.replication.raft.member;

import io.mailraft.api.member.RegistrationRequest;
import io.mailraft.api.member.RegistrationResponse;
import io.mailraft.api.stored.StoredMember;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.shell.ShellCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.ListenableFuture;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registration of this node's storage with the other nodes.
 *
 * <p>Why registrations are needed: the promises of a node are its votes and the entries that it has
 * acknowledged. They count only together with those of a majority. Of n nodes with majorities of m,
 * each majority with this node contains m - 1 of the n - 1 other nodes. So it shares a node with
 * any n - m + 1 of the other nodes; that number is {@link #requiredNodes}. A storage becomes a
 * member after so many other nodes have its number on disk. If the disk is emptied, the new storage
 * needs as many registrations. One of these nodes then knows the old number and rejects the new
 * one. So a node that may have lost promises is never treated as a new node. A storage that rejoins
 * gets as many answers. They include a node of every election and every commit in which the old
 * storage took part.
 *
 * <p>A shard can have fewer voters than the cluster has nodes. So enough voters of each group must
 * answer.
 *
 * <p>The members can change. A node that joins gets the storages that the other nodes have
 * registered. So each storage is still known to enough nodes when the cluster has grown.
 *
 * <p>A cluster of three can therefore be formed only while all three nodes are up. Later starts
 * need no other node. They still contact all nodes that are up before they open their groups, so
 * that the directory of a replaced storage, or an old copy ({@link StorageHistory}), is rejected
 * before it votes.
 */
public final class StorageRegistration {
  private static final Logger LOG = LoggerFactory.getLogger(StorageRegistration.class);

  /** Longest wait for a connection, and for the answer to a call that is repeated. */
  private static final int CALL_MILLIS_MAX = 2_000;

  /**
   * Longest wait for a connected node before the first vote. A frozen one delays the start by this
   * time.
   */
  private static final int FIRST_CALL_MILLIS_MAX = 10_000;

  private static final long RETRY_MILLIS = 100;
  private static final long LOG_INTERVAL_ROUNDS = 100;
  private static final int ANSWER_BYTES_MAX = 1 << 20;

  private static final String REJOIN_ADVICE =
      "; start these nodes. If a shard has lost most of its replicas, run \"mailraft shard recover SHARD\" on another node, then start again here."
          + " If the running nodes are no majority of the cluster, continue with one of them: \"mailraft node recover\"";

  private final RaftHostSettings settings;
  private final CurrentMembers members;
  private final Optional<SslContext> tls;
  private final StorageMembership storageMembership;
  private final StorageHistory history;

  public StorageRegistration(
      RaftHostSettings settings,
      CurrentMembers members,
      Optional<SslContext> tls,
      StorageMembership storageMembership,
      StorageHistory history) {
    this.settings = settings;
    this.members = members;
    this.tls = tls;
    this.storageMembership = storageMembership;
    this.history = history;
  }

  /** Returns how many other nodes must register a storage before it becomes a member. */
  public static int requiredNodes(int nodes) {
    return nodes == 1 ? 0 : nodes - (nodes / 2 + 1) + 1;
  }

  /**
   * Contacts each other node once, so that a storage that one of them rejects does not vote. Nodes
   * that do not answer within {@link #FIRST_CALL_MILLIS_MAX} are skipped.
   *
   * @throws StoreException if another node has registered another storage of this node
   * @throws RemovedNodeException if this node was removed from the cluster
   */
  public void announce() throws InterruptedException {
    try (Peers peers = new Peers(false, FIRST_CALL_MILLIS_MAX)) {
      peers.callMissing();
    }
  }

  /**
   * Returns whether the other nodes have registered an earlier storage of this node. Before it
   * returns true, it waits until as many of them say so as a rejoin needs. A rejoin invalidates the
   * earlier storage, and must not begin if a majority of the nodes may have lost theirs.
   *
   * @param timeout longest time without any answer, after which this storage counts as the first
   *     one
   */
  public boolean replacesAnother(Duration timeout) throws InterruptedException {
    try (Peers peers = new Peers(false, CALL_MILLIS_MAX)) {
      long start = System.nanoTime();
      for (long round = 1; ; round++) {
        peers.call();
        if (peers.rejections.isEmpty()) {
          if (!peers.answers.isEmpty() || System.nanoTime() - start > timeout.toNanos()) {
            return false;
          }
        } else if (isComplete(peers.rejections, false)) {
          return true;
        } else if (round % LOG_INTERVAL_ROUNDS == LOG_INTERVAL_ROUNDS / 4) {
          LOG.warn(
              "this node has lost its data, and cannot copy it until more of the other nodes run; no"
                  + " answer from {}{}",
              peers.failures,
              REJOIN_ADVICE);
        }
        // Nothing signals the start of another node, so this is a poll.
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
    }
  }

  /**
   * Repeats the calls until enough other nodes have registered this storage.
   *
   * @param rejoin whether this storage replaces the registered one
   * @param allNodes whether to continue until all nodes have registered it
   * @return answers by node
   * @throws StoreException if another node has registered another storage of this node
   * @throws RemovedNodeException if this node was removed from the cluster
   * @throws InterruptedException if the thread is interrupted
   */
  public Map<String, RegistrationResponse> introduce(boolean rejoin, boolean allNodes)
      throws InterruptedException {
    try (Peers peers = new Peers(rejoin, CALL_MILLIS_MAX)) {
      peers.callMissing();
      for (long round = 1; !isComplete(peers.answers.keySet(), allNodes); round++) {
        if (round % LOG_INTERVAL_ROUNDS == LOG_INTERVAL_ROUNDS / 4) {
          LOG.warn(
              "{}; no answer from {}{}",
              allNodes
                  ? "not all nodes have registered the storage of this node yet"
                  : "the data directory is empty; this node joins the cluster after "
                      + requiredNodes(members.addresses().size())
                      + " other nodes have registered it",
              peers.failures,
              rejoin ? REJOIN_ADVICE : "");
        }
        // Nothing signals the start of another node, so this is a poll.
        TimeUnit.MILLISECONDS.sleep(allNodes ? 10 * RETRY_MILLIS : RETRY_MILLIS);
        peers.callMissing();
      }
      return peers.answers;
    }
  }

  /** Returns whether these nodes are enough. Their answers can have changed the members. */
  private boolean isComplete(Set<String> registered, boolean allNodes) {
    if (!allNodes) {
      return voters().stream()
          .allMatch(nodes -> {
            long answers = nodes.stream().filter(registered::contains).count();
            return answers >= requiredNodes(nodes.size());
          });
    }
    // A joining node may start much later. It gets all registrations from the other nodes.
    return members.list().present().stream()
        .filter(member -> member.state() != Member.State.JOINING)
        .allMatch(
            member -> member.name().equals(settings.node()) || registered.contains(member.name()));
  }

  /** Returns the voters of each group in which this node votes. Groups can have the same ones. */
  private Set<Set<String>> voters() {
    MemberList list = members.list();
    Set<Set<String>> voters = new HashSet<>();
    voters.add(list.addresses().keySet());
    list.placement().shards().values().stream()
        .map(ReplicaPlacement.Nodes::complete)
        .filter(nodes -> nodes.contains(settings.node()))
        .forEach(voters::add);
    return voters;
  }

  /** Connections to the other nodes, and their answers. */
  private final class Peers implements AutoCloseable {
    private final boolean rejoin;
    private final int timeoutMillis;
    private final Map<String, HostPort> addresses = new TreeMap<>();
    private final Map<String, ManagedChannel> channels = new TreeMap<>();
    private final Map<String, RegistrationResponse> answers = new TreeMap<>();

    /** Reason of the last failure, by node. */
    private final Map<String, String> failures = new TreeMap<>();

    /** Nodes that have registered another storage of this node, as of the last calls. */
    private final Set<String> rejections = new TreeSet<>();

    Peers(boolean rejoin, int timeoutMillis) {
      this.timeoutMillis = timeoutMillis;
      this.rejoin = rejoin;
    }

    /** Follows a change of the members. */
    private void updateChannels() {
      Map<String, HostPort> others = new TreeMap<>(members.addresses());
      others.remove(settings.node());
      answers.keySet().retainAll(others.keySet());
      failures.keySet().retainAll(others.keySet());
      others.forEach((node, address) -> {
        if (!address.equals(addresses.put(node, address))) {
          Optional.ofNullable(channels.put(node, open(address)))
              .ifPresent(ManagedChannel::shutdownNow);
        }
      });
      addresses.keySet().retainAll(others.keySet());
      channels.entrySet().removeIf(channel -> isGone(channel.getKey(), channel.getValue()));
    }

    private boolean isGone(String node, ManagedChannel channel) {
      if (addresses.containsKey(node)) {
        return false;
      }
      channel.shutdownNow();
      return true;
    }

    /**
     * Calls all nodes that have not answered yet.
     *
     * @throws StoreException if one of them has registered another storage of this node
     */
    void callMissing() throws InterruptedException {
      call();
      if (!rejections.isEmpty()) {
        throw new StoreException(unknownStorageMessage(rejections.iterator().next()));
      }
    }

    /** Calls all nodes that have not answered yet, concurrently. */
    void call() throws InterruptedException {
      rejections.clear();
      updateChannels();
      RegistrationRequest introduction =
          RegistrationRequest.newBuilder()
              .setCluster(settings.cluster())
              .setNode(settings.node())
              .setStorage(storageMembership.storage())
              .setRejoin(rejoin)
              .setMarks(history.marks())
              .setNewStorage(storageMembership.state() == StorageMembership.State.NEW)
              .setReplicas(members.list().firstReplicas())
              .setMember(
                  members
                      .list()
                      .member(settings.node())
                      .map(Member::stored)
                      .orElseGet(StoredMember::getDefaultInstance))
              .build();
      Map<String, ListenableFuture<RegistrationResponse>> calls = new TreeMap<>();
      channels.forEach((node, channel) -> {
        if (!answers.containsKey(node)) {
          // Otherwise gRPC can wait up to two minutes until it tries an unreachable node again.
          channel.resetConnectBackoff();
          calls.put(
              node,
              ClientCalls.futureUnaryCall(
                  channel.newCall(
                      StorageRegistry.INTRODUCE,
                      CallOptions.DEFAULT.withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)),
                  introduction));
        }
      });
      for (Map.Entry<String, ListenableFuture<RegistrationResponse>> call : calls.entrySet()) {
        addResult(call.getKey(), call.getValue());
      }
    }

    private void addResult(String node, ListenableFuture<RegistrationResponse> call)
        throws InterruptedException {
      try {
        RegistrationResponse answer = call.get();
        if (answer.hasMember() && !answer.getMember().getName().equals(node)) {
          failures.put(node, "node " + answer.getMember().getName() + " has its address");
          return;
        }
        if (answer.hasMembers()) {
          members.update(MemberList.of(answer.getMembers()));
        }
        switch (answer.getVerdict()) {
          case KNOWN -> {
            history.onAnswer(node, answer.getMarks());
            answers.put(node, answer);
            failures.remove(node);
          }
          case OTHER_STORAGE -> {
            rejections.add(node);
            failures.remove(node);
          }
          case NOT_YET ->
              failures.put(node, "it has not joined the cluster or opened its groups yet");
          case REMOVED -> {
            // A node that joins again can ask one that has not applied this yet.
            if (storageMembership.state() != StorageMembership.State.NEW
                && members.list().version() <= answer.getMembers().getVersion()) {
              throw new RemovedNodeException(settings.node());
            }
            failures.put(node, "it has removed this node from its cluster");
          }
          case VERDICT_UNSPECIFIED, UNRECOGNIZED ->
              failures.put(node, "its answer is unknown to this version");
        }
      } catch (ExecutionException e) {
        Status status = Status.fromThrowable(e);
        failures.put(
            node,
            status.getCode() == Status.Code.UNIMPLEMENTED
                ? "it runs a build of Mailraft with other formats; install the same build on all nodes"
                : String.valueOf(status.getDescription()));
        LOG.debug("no answer to the storage registration node={}", node, e);
      }
    }

    @Override
    public void close() {
      channels.values().forEach(ManagedChannel::shutdownNow);
    }
  }

  private String unknownStorageMessage(String node) {
    return "node "
        + settings.node()
        + " has another data directory than the one that node "
        + node
        + " has registered: "
        + settings.directory()
        + " was emptied or replaced. Its votes are lost, so this node cannot take part in"
        + " elections; "
        + repairAdvice(settings.node(), members.addresses().keySet(), Optional.empty());
  }

  /**
   * Returns how an operator repairs a node whose data is lost or damaged. A rejoin needs an
   * election without this node, which the other node of two cannot win.
   *
   * @param nodes all nodes of the cluster; at least two
   * @param file settings file that a command on this node must name
   */
  public static String repairAdvice(String node, Collection<String> nodes, Optional<Path> file) {
    if (nodes.size() > 2) {
      return "run "
          + file.map(settings -> ShellCommand.inQuotes("mailraft node rejoin -c %s", settings))
              .orElse("\"mailraft node rejoin\"")
          + " to copy all data from the other nodes, then start this node";
    }
    return "the only other node is no majority; stop it, run "
        + ShellCommand.inQuotes("mailraft node recover --without %s", node)
        + " there, and start it; then move the data directory of this node away, and add this"
        + " machine with \"mailraft node token\" and "
        + ShellCommand.inQuotes("mailraft node join --name %s", node);
  }

  private ManagedChannel open(HostPort address) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(address.host(), address.port())
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CALL_MILLIS_MAX)
            .maxInboundMessageSize(ANSWER_BYTES_MAX);
    return tls.map(context -> builder.sslContext(context).useTransportSecurity())
        .orElseGet(builder::usePlaintext)
        .build();
  }

  /** Returns the highest term of each group in these answers. */
  public static Map<String, Long> terms(
      List<String> groups, Map<String, RegistrationResponse> answers) {
    Map<String, Long> highest = new TreeMap<>();
    for (RegistrationResponse answer : answers.values()) {
      for (String group : groups) {
        highest.merge(group, answer.getTermsOrDefault(group, 0), Math::max);
      }
    }
    return highest;
  }
}
