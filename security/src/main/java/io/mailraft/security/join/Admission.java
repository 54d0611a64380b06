package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.auth.NodeAdmission;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admission of machines with a join token, on any member. */
public final class Admission implements NodeAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(Admission.class);
  private static final int NAME_CHARS_MAX = 63;

  /** A node with a wrong clock is sick from its start, and can reject valid certificates. */
  private static final Duration CLOCK_DIFFERENCE_MAX = Duration.ofMinutes(1);

  /** Free names that are tried for a machine while others join. */
  private static final int NAMES_MAX = 20;

  private final ClusterConfig cluster;
  private final ClusterMembers members;
  private final JoinTokens tokens;
  private final Optional<ClusterAuthority> authority;
  private final SecretsKey secretsKey;
  private final IntSupplier level;
  private final BiConsumer<String, String> audit;
  private final InstantSource clock;

  /**
   * @param cluster settings of this node
   * @param authority issues the certificates; empty if the operator does
   * @param level returns the format level of the cluster's logs
   * @param audit gets the address and the name of each new node
   * @param clock time of the cluster
   */
  public Admission(
      ClusterConfig cluster,
      ClusterMembers members,
      JoinTokens tokens,
      Optional<ClusterAuthority> authority,
      SecretsKey secretsKey,
      IntSupplier level,
      BiConsumer<String, String> audit,
      InstantSource clock) {
    this.cluster = cluster;
    this.members = members;
    this.tokens = tokens;
    this.authority = authority;
    this.secretsKey = secretsKey;
    this.level = level;
    this.audit = audit;
    this.clock = clock;
  }

  @Override
  public void check(byte[] secret) throws RefusedException {
    tokens.check(secret);
  }

  @Override
  public JoinResponse admit(JoinRequest request, String caller) throws RefusedException {
    checkVersionAndClock(request);
    HostPort address = address(request);
    PublicKey key = publicKey(request);
    checkProof(request, key);
    String name = join(request, address, key);
    JoinResponse.Builder response =
        JoinResponse.newBuilder()
            .setNode(name)
            .setCluster(cluster.name())
            .setShards(members.shards())
            .setElectionTimeoutMillis(cluster.electionTimeout().toMillis())
            .setLeaseTermMillis(cluster.leaseTerm().toMillis())
            .setSecretsKey(secretsKey.text());
    for (Member member : members.list()) {
      if (member.state() != Member.State.REMOVED) {
        response.putPeers(member.name(), member.address().toString());
      }
    }
    if (authority.isPresent()) {
      response.addAllCertificates(issue(authority.get(), name, key, address));
    }
    LOG.info("node joins node={} address={} from={}", name, address, caller);
    audit.accept(caller, name);
    return response.build();
  }

  /** Adds the machine to the members. Returns its name. */
  private String join(JoinRequest request, HostPort address, PublicKey key)
      throws RefusedException {
    byte[] secret = request.getSecret().toByteArray();
    Set<String> keys = authority.isPresent() ? Set.of(PeerCertificates.fingerprint(key)) : Set.of();
    Set<String> taken = new HashSet<>();
    while (true) {
      String name = name(request, address, taken);
      checkOwnAddress(name, request, address);
      tokens.use(secret, key.getEncoded(), name, address);
      try {
        if (name.equals(request.getReplaced()) && isActive(name, address)) {
          members.setKeys(name, keys);
        } else {
          members.add(
              name,
              address,
              request.getRack(),
              Optional.of(request.getReplaced()).filter(replaced -> !replaced.isEmpty()),
              keys);
        }
        tokens.complete(secret, members.member(name).orElseThrow());
        return name;
      } catch (QueueException e) {
        // After other errors, the member may have been added.
        if (Set.of(Reason.BUSY, Reason.INVALID, Reason.UNKNOWN).contains(e.reason())) {
          tokens.release(secret);
        }
        // Machines that join at the same time can get the same free name at first.
        boolean retry = e.reason() == Reason.BUSY && request.getNode().isEmpty();
        if (!retry || !taken.add(name) || taken.size() == NAMES_MAX) {
          throw new RefusedException(String.valueOf(e.getMessage()), e);
        }
      }
    }
  }

  /** Checks that a machine that replaces the member of its own name has the address of it. */
  private void checkOwnAddress(String name, JoinRequest request, HostPort address)
      throws RefusedException {
    Optional<HostPort> other =
        members
            .member(name)
            .filter(member -> member.state() == Member.State.ACTIVE)
            .map(Member::address)
            .filter(known -> !known.equals(address));
    if (name.equals(request.getReplaced()) && other.isPresent()) {
      throw new RefusedException(
          "node %s has the address %s, not %s; add %s, or replace it under another --name"
              .formatted(name, other.get(), address, ShellCommand.of("--address %s", other.get())));
    }
  }

  private void checkVersionAndClock(JoinRequest request) throws RefusedException {
    if (request.getLevel() < level.getAsInt()) {
      throw new RefusedException(
          "this machine has version "
              + request.getVersion()
              + ", which cannot read the data of the cluster; install the version of the other nodes");
    }
    Instant there = Instant.ofEpochMilli(request.getClockMillis()).truncatedTo(ChronoUnit.SECONDS);
    Instant here = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    if (Duration.between(here, there).abs().compareTo(CLOCK_DIFFERENCE_MAX) > 0) {
      throw new RefusedException(
          "the clock of this machine shows "
              + there
              + ", and that of the cluster "
              + here
              + "; synchronize both, for example with chrony");
    }
  }

  private static void checkProof(JoinRequest request, PublicKey key) throws RefusedException {
    String refusal = "the request is not signed with the private key of the new node";
    try {
      if (!JoinProof.isValid(request, key)) {
        throw new RefusedException(refusal);
      }
    } catch (GeneralSecurityException e) {
      throw new RefusedException(refusal, e);
    }
  }

  private static boolean isName(String name) {
    return name.length() <= NAME_CHARS_MAX
        && name.chars().allMatch(c -> c == '-' || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'));
  }

  private static HostPort address(JoinRequest request) throws RefusedException {
    try {
      return HostPort.parse(request.getAddress());
    } catch (IllegalArgumentException e) {
      throw new RefusedException("invalid address of the new node: " + e.getMessage(), e);
    }
  }

  private static PublicKey publicKey(JoinRequest request) throws RefusedException {
    byte[] encoded = request.getPublicKey().toByteArray();
    for (String algorithm : List.of("EC", "RSA", "Ed25519")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(encoded));
      } catch (GeneralSecurityException e) {
        LOG.debug("key of a new node is not of the type {}", algorithm, e);
      }
    }
    throw new RefusedException("the request has no valid public key");
  }

  /**
   * Returns whether a member has this address. If its machine wants to replace it, the data of the
   * member is lost, and the machine only needs its settings again.
   */
  private boolean isActive(String name, HostPort address) {
    return members.list().stream()
        .anyMatch(member ->
            member.name().equals(name)
                && member.state() == Member.State.ACTIVE
                && member.address().equals(address));
  }

  /**
   * Returns the wanted name, that of the replaced member if it has the same address, or the first
   * free one of n1, n2 and so on.
   *
   * @param taken names that other machines got meanwhile
   */
  private String name(JoinRequest request, HostPort address, Set<String> taken)
      throws RefusedException {
    if (!request.getNode().isEmpty()) {
      if (!isName(request.getNode())) {
        throw new RefusedException(
            "the name of a node has 1 to 63 characters (a-z, 0-9, -); use another --name");
      }
      return request.getNode();
    }
    Optional<String> bound = tokens.name(request.getSecret().toByteArray());
    if (bound.isPresent()) {
      return bound.get();
    }
    if (isActive(request.getReplaced(), address)) {
      return request.getReplaced();
    }
    List<Member> known = members.list();
    // The machine repeats its request with another token.
    return known.stream()
        .filter(
            member -> member.state() == Member.State.JOINING && member.address().equals(address))
        .map(Member::name)
        .findFirst()
        .orElseGet(() ->
            IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> "n" + number)
                .filter(name -> !taken.contains(name))
                .filter(name -> known.stream().noneMatch(each -> each.name().equals(name)))
                .findFirst()
                .orElseThrow());
  }

  private static List<ByteString> issue(
      ClusterAuthority authority, String name, PublicKey key, HostPort address)
      throws RefusedException {
    try {
      List<ByteString> chain = new ArrayList<>();
      for (X509Certificate each : authority.issue(name, key, List.of(address.host()))) {
        chain.add(ByteString.copyFrom(each.getEncoded()));
      }
      return chain;
    } catch (IOException | CertificateEncodingException e) {
      throw new RefusedException("no certificate was issued: " + e.getMessage(), e);
    }
  }
}
