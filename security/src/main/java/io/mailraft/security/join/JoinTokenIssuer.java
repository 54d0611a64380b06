package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.CreateJoinTokenResponse;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Issuer of join tokens on a member. It prepares the member for other nodes: with a certificate,
 * and an address that they can reach.
 */
public final class JoinTokenIssuer {
  private static final Duration VALIDITY_MAX = Duration.ofDays(7);

  /** Members in a token. One of them must be reachable when the new machine joins. */
  private static final int ADDRESSES_MAX = 5;

  private final String node;
  private final String cluster;
  private final ClusterMembership queue;
  private final ClusterAuthority authority;
  private final CertificateRenewal certificate;
  private final JoinTokens tokens;
  private final List<InetAddress> local;
  private final Predicate<HostPort> listen;
  private final InstantSource clock;

  /**
   * @param node name of this node
   * @param cluster name of the cluster
   * @param local addresses of this machine, to suggest one
   * @param listen makes a single node admit others at an address; returns false if it cannot
   * @param clock clock of the cluster
   */
  public JoinTokenIssuer(
      String node,
      String cluster,
      ClusterMembership queue,
      ClusterAuthority authority,
      CertificateRenewal certificate,
      JoinTokens tokens,
      List<InetAddress> local,
      Predicate<HostPort> listen,
      InstantSource clock) {
    this.node = node;
    this.cluster = cluster;
    this.queue = queue;
    this.authority = authority;
    this.certificate = certificate;
    this.tokens = tokens;
    this.local = List.copyOf(local);
    this.listen = listen;
    this.clock = clock;
  }

  /**
   * Creates a token.
   *
   * @param address new address of this node for the other nodes; empty: unchanged
   * @throws IllegalArgumentException if the validity or the address cannot be used
   * @throws QueueException if other machines could not join, or a change was not stored
   * @throws SecretsUnavailableException if the authority cannot be stored
   * @throws IOException if the certificate of this node cannot be written
   */
  public synchronized CreateJoinTokenResponse issue(Duration validity, Optional<HostPort> address)
      throws QueueException, SecretsUnavailableException, IOException {
    if (!validity.isPositive() || validity.compareTo(VALIDITY_MAX) > 0) {
      throw new IllegalArgumentException("validity: expected more than 0s and at most 7d");
    }
    if (new RotationStore(queue.entries()).isRunning()) {
      throw new QueueException(Reason.INVALID, RotationStore.NO_JOINS);
    }
    Optional<PeerCertificates> used = queue.peerCertificates();
    List<Member> members = activeMembers();
    if (used.isEmpty() && members.size() > 1) {
      throw new QueueException(
          Reason.INVALID,
          "the nodes of this cluster share a secret on one machine (cluster.secretFile), and other"
              + " machines cannot join them; set cluster.tls on all nodes, or begin with one node");
    }
    HostPort current =
        queue.members().list().stream()
            .filter(member -> member.name().equals(node))
            .map(Member::address)
            .findFirst()
            .orElseGet(queue::address);
    HostPort next = address.orElse(current);
    // With an authority, the operator has chosen the address before.
    if (address.isEmpty()
        && current.isLoopback()
        && used.isEmpty()
        && authority.certificate().isEmpty()) {
      throw new QueueException(Reason.INVALID, unreachable(current));
    }
    if (next.port() == 0) {
      throw new IllegalArgumentException("address: the port is 0");
    }
    // Before the certificate is issued, which must not be valid for another member.
    queue.members().checkAddress(node, next);
    boolean ownCertificates = used.isPresent() && !used.get().issued();
    if (ownCertificates) {
      if (!PeerCertificates.isFor(used.get().certificate(), next.host())) {
        throw new IllegalArgumentException(
            "address: the certificate in cluster.tls is not valid for " + next.host());
      }
    } else {
      authority.createIfMissing(cluster);
      // Before the address changes: a node without a certificate cannot start with such an address.
      certificate.renewIfNeeded(next.host());
      String key = certificate.key();
      if (queue.members().member(node).filter(member -> member.keys().contains(key)).isEmpty()) {
        queue.members().setKeys(node, Set.of(key));
      }
    }
    if (!next.equals(current)) {
      queue.members().changeAddress(node, next);
    }
    // No other node could accept mail during a restart of a single one.
    boolean listens =
        queue.members().present().size() == 1
            ? listen.test(next)
            : used.isPresent() && next.equals(queue.address());
    long untilMillis = clock.instant().plus(validity).toEpochMilli();
    List<Member> contacts = contacts();
    JoinToken token =
        new JoinToken(
            tokens.create(validity),
            ByteString.copyFrom(
                ownCertificates
                    ? used.get().authorities().getFirst()
                    : PeerCertificates.fingerprint(authority.certificate().orElseThrow())),
            contacts.stream().map(Member::address).toList(),
            contacts.stream().flatMap(member -> member.keys().stream()).collect(Collectors.toSet()),
            ownCertificates);
    return CreateJoinTokenResponse.newBuilder()
        .setToken(token.text())
        .setUntilMillis(untilMillis)
        .setNode(node)
        .setAddress(next.toString())
        .setRestart(!listens)
        .build();
  }

  private String unreachable(HostPort current) {
    String host = local.isEmpty() ? "HOST" : local.getFirst().getHostAddress();
    return "other machines cannot reach "
        + node
        + " at "
        + current
        + "; choose its address for the other nodes: "
        + ShellCommand.of("mailraft node token --address %s", new HostPort(host, current.port()));
  }

  private List<Member> activeMembers() {
    return queue.members().list().stream()
        .filter(member -> member.state() == Member.State.ACTIVE)
        .toList();
  }

  /** Returns this node, then other members. */
  private List<Member> contacts() {
    return Stream.concat(
            queue.members().member(node).stream(),
            activeMembers().stream().filter(member -> !member.name().equals(node)))
        .limit(ADDRESSES_MAX)
        .toList();
  }
}
