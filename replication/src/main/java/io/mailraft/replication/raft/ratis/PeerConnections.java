package io.mailraft.replication.raft.ratis;

import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * gRPC channels with which Ratis calls the other nodes.
 *
 * <p>If gRPC cannot reach a node, it tries again after a second, then with increasing delays of up
 * to two minutes. In Ratis 3.3.1 a leader resets these delays, but a candidate does not. So a
 * candidate requests no vote from a node that is back, until gRPC tries again. If the candidate is
 * the only node with all entries, the group has no leader for that time.
 *
 * <p>Keep-alive pings check only established connections. After a network failure, TCP retransmits
 * with increasing delays of up to two minutes. The nodes cannot communicate for that time, although
 * the network works again. So this class replaces connections that have been silent for too long.
 */
public final class PeerConnections {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnections.class);

  private final GrpcServicesImpl rpc;
  private final RaftPeerId self;
  private final CurrentMembers members;

  /** Address that Ratis uses for each node. */
  private final Map<String, HostPort> addresses = new ConcurrentHashMap<>();

  /** Nodes whose new address is being tested. */
  private final Set<String> tested = ConcurrentHashMap.newKeySet();

  public PeerConnections(RaftServer server, CurrentMembers members) {
    this.rpc = (GrpcServicesImpl) server.getServerRpc();
    this.self = server.getId();
    this.members = members;
  }

  private List<RaftPeerId> others() {
    addAddresses();
    return members.addresses().keySet().stream()
        .map(RaftPeerId::valueOf)
        .filter(node -> !node.equals(self))
        .toList();
  }

  /**
   * Sets the addresses of all members. Call this method before the groups are opened: Ratis uses
   * the first address that it gets, and the logs can contain older ones.
   */
  public void addAddresses() {
    for (Member member : members.list().present()) {
      if (addresses.putIfAbsent(member.name(), member.address()) == null) {
        rpc.getProxies().addRaftPeers(peers(List.of(member)));
      }
    }
  }

  /**
   * Connects to the new address of each member that has moved. A running node moves only when it is
   * restarted, so the address is tested first. A joining node never had the old address. Does not
   * block.
   *
   * @param timeout limit of a test
   */
  public void followAddresses(Duration timeout) {
    addAddresses();
    for (Member member : members.list().present()) {
      if (!usesAddress(member.name(), member.address()) && tested.add(member.name())) {
        Thread.startVirtualThread(() -> {
          try {
            changeAddress(member, timeout);
          } finally {
            tested.remove(member.name());
          }
        });
      }
    }
  }

  private void changeAddress(Member member, Duration timeout) {
    if (member.state() == Member.State.JOINING || isListening(member.address(), timeout)) {
      rpc.setAddress(peers(List.of(member)).getFirst());
      addresses.put(member.name(), member.address());
      LOG.info("address of a node changed node={} address={}", member.name(), member.address());
      reconnect(member.name());
    }
  }

  /** Returns whether new connections to a node go to this address. */
  public boolean usesAddress(String node, HostPort address) {
    return address.equals(addresses.get(node));
  }

  private static boolean isListening(HostPort address, Duration timeout) {
    try (Socket socket = new Socket()) {
      socket.connect(address.toSocketAddress(), Math.toIntExact(timeout.toMillis()));
      return true;
    } catch (IOException e) {
      LOG.debug("new address of a node is not reachable address={}", address, e);
      return false;
    }
  }

  /** Converts members to the class of Ratis. */
  public static List<RaftPeer> peers(Collection<Member> members) {
    return members.stream()
        .map(member ->
            RaftPeer.newBuilder()
                .setId(member.name())
                .setAddress(member.address().toString())
                .build())
        .toList();
  }

  /** Replaces both connections to a node. Does not block. */
  public void reconnect(String node) {
    Thread.startVirtualThread(() -> rpc.getProxies().resetProxy(RaftPeerId.valueOf(node)));
  }

  /** Makes each disconnected channel connect now, without the delay of gRPC. */
  public void connect() {
    for (RaftPeerId node : others()) {
      try {
        rpc.connectNow(node);
      } catch (IOException e) {
        LOG.debug("channel is closed node={}", node, e);
      }
    }
  }

  /**
   * Replaces the connections to silent nodes that this node must call: as their leader, or as a
   * voter without a known leader. All groups share the connection to a node. So it works if the
   * node answers in any group, even if another group is not open there yet.
   *
   * @param roles roles of this node in its groups
   * @param needsVotes whether this node has been a voter without a leader for the time of {@code
   *     silence}. The roles do not show this: if its calls are refused, a node is a candidate only
   *     for moments
   * @param silence time without a message, longer than any call takes; call this method at this
   *     interval
   */
  public void renewSilent(List<RoleInfoProto> roles, boolean needsVotes, Duration silence) {
    Set<RaftPeerId> silent = new LinkedHashSet<>();
    if (needsVotes) {
      silent.addAll(others());
    }
    for (RoleInfoProto role : roles) {
      role.getLeaderInfo().getFollowerInfoList().stream()
          .filter(follower -> follower.getLastRpcElapsedTimeMs() >= silence.toMillis())
          .forEach(follower -> silent.add(RaftPeerId.valueOf(follower.getId().getId())));
    }
    for (RoleInfoProto role : roles) {
      role.getLeaderInfo().getFollowerInfoList().stream()
          .filter(follower -> follower.getLastRpcElapsedTimeMs() < silence.toMillis())
          .forEach(follower -> silent.remove(RaftPeerId.valueOf(follower.getId().getId())));
    }
    for (RaftPeerId node : silent) {
      LOG.debug(
          "no message from a node, opening a new connection node={} silence={}", node, silence);
      reconnect(node.toString());
    }
  }
}
