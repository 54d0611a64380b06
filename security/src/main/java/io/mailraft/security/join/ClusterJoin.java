package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.replication.raft.auth.JoinClient;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Join of this machine to a cluster. Writes what the node needs for its start: settings,
 * certificate and secrets key.
 *
 * <p>If the join is interrupted, the same call continues it with the same token. The machine is
 * identified by its {@link MachineKey}, which is written before the first request. The settings are
 * written last.
 */
public final class ClusterJoin {
  private static final int DEFAULT_PORT = 7100;
  private static final Duration START_WAIT = Duration.ofMinutes(2);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Path dataDirectory;
  private final Path secretsKeyFile;
  private final Optional<PeerCertificateFiles> operatorFiles;
  private final JoinRequest program;
  private final InstantSource clock;
  private final Consumer<String> progress;

  /**
   * @param secretsKeyFile file for the key that encrypts the secrets of the cluster
   * @param operatorFiles certificate in the settings of this machine
   * @param program version and format level of this program, and the rack of this machine
   * @param progress receives lines of text for the operator
   */
  public ClusterJoin(
      Path dataDirectory,
      Path secretsKeyFile,
      Optional<PeerCertificateFiles> operatorFiles,
      JoinRequest program,
      InstantSource clock,
      Consumer<String> progress) {
    this.dataDirectory = dataDirectory;
    this.secretsKeyFile = secretsKeyFile;
    this.operatorFiles = operatorFiles;
    this.program = program;
    this.clock = clock;
    this.progress = progress;
  }

  /** Returns whether a text looks like a token, and not like the name of a file. */
  public static boolean isToken(String text) {
    return JoinToken.resembles(text);
  }

  /**
   * Returns the address for the other nodes: that from which this machine reaches the members of a
   * token.
   *
   * @throws IllegalArgumentException if the token is incomplete
   * @throws IOException if there is no route to them
   */
  public static HostPort ownAddress(String token) throws IOException {
    for (HostPort member : JoinToken.parse(token).members()) {
      try {
        Optional<InetAddress> local = SystemSource.of(InetAddress.getByName(member.host()));
        if (local.isPresent()) {
          return new HostPort(local.get().getHostAddress(), DEFAULT_PORT);
        }
      } catch (UnknownHostException e) {
        throw new IOException("unknown host " + member.host() + "; check the DNS settings", e);
      }
    }
    throw new IOException("this machine has no route to the cluster; check its network");
  }

  /**
   * Joins the cluster. Waits up to two minutes for a member that does not run yet.
   *
   * @param text token in the form for operators
   * @param name name of this node; empty: the cluster chooses one
   * @param address address of this node for the other nodes
   * @param replaced member that this node replaces
   * @return the settings from the cluster
   * @throws IllegalArgumentException if the token is incomplete
   * @throws IOException if the cluster refuses, no member can be reached, or a file cannot be
   *     written; the message says what to do
   */
  public MembershipFile join(
      String text, Optional<String> name, HostPort address, Optional<String> replaced)
      throws IOException, InterruptedException {
    JoinToken token = JoinToken.parse(text);
    JoinRequest request =
        program.toBuilder()
            .setSecret(token.secret())
            .setNode(name.orElse(""))
            .setAddress(address.toString())
            .setReplaced(replaced.orElse(""))
            .build();
    return token.ownCertificates()
        ? joinWithOwnCertificate(token, request, address)
        : joinWithIssuedCertificate(token, request);
  }

  private MembershipFile joinWithIssuedCertificate(JoinToken token, JoinRequest request)
      throws IOException, InterruptedException {
    if (operatorFiles.isPresent()) {
      throw new IOException(
          "the cluster issues the certificates of its nodes; remove cluster.tls from the settings of"
              + " this machine");
    }
    PeerCertificateFiles files = PeerCertificateFiles.issued(dataDirectory);
    MachineKey machine = new MachineKey(files.certificate().resolveSibling("join.pem"));
    KeyPair key = machine.read();
    JoinResponse response =
        call(
            JoinClient.trusting(token.authority().toByteArray(), token.keys(), clock),
            token,
            request,
            key);
    List<X509Certificate> chain = new ArrayList<>();
    for (ByteString certificate : response.getCertificatesList()) {
      chain.add(ClusterAuthority.certificate(certificate.toByteArray()));
    }
    IssuedCertificate.writeAuthorities(files, List.of(chain.getLast()));
    new IssuedCertificate(key.getPrivate(), chain).write(files);
    MembershipFile received = write(response);
    machine.delete();
    return received;
  }

  private MembershipFile joinWithOwnCertificate(
      JoinToken token, JoinRequest request, HostPort address)
      throws IOException, InterruptedException {
    PeerCertificates own =
        PeerCertificates.open(
            operatorFiles.orElseThrow(() ->
                new IOException(
                    "the nodes of this cluster have certificates from their operator: create one"
                        + " for "
                        + address.host()
                        + " with the same authority, set cluster.tls on this machine, and repeat"
                        + " this command")));
    if (own.authorities().stream()
        .noneMatch(each -> MessageDigest.isEqual(each, token.authority().toByteArray()))) {
      throw new IOException(
          "cluster.tls.authority is not the authority of the cluster; copy the file of a member");
    }
    if (!PeerCertificates.isFor(own.certificate(), address.host())) {
      throw new IOException(
          "cluster.tls.certificate is not valid for "
              + address.host()
              + "; create one for this host, or set --address");
    }
    return write(
        call(
            JoinClient.with(own),
            token,
            request,
            new KeyPair(own.certificate().getPublicKey(), own.privateKey())));
  }

  /** Asks each member for admission, and repeats this while one of them is unavailable. */
  private JoinResponse call(JoinClient client, JoinToken token, JoinRequest request, KeyPair key)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + START_WAIT.toNanos();
    for (boolean isFirst = true; ; isFirst = false) {
      List<IOException> failures = new ArrayList<>();
      for (HostPort member : token.members()) {
        JoinRequest signed = sign(request, key);
        try {
          return client.join(member, signed);
        } catch (JoinClient.RefusedException e) {
          throw e;
        } catch (IOException e) {
          failures.add(e);
        }
      }
      String reasons =
          failures.stream().map(IOException::getMessage).collect(Collectors.joining("; "));
      if (failures.stream().noneMatch(JoinClient.UnavailableException.class::isInstance)
          || System.nanoTime() - endNanos >= 0) {
        throw new IOException("no member of the cluster can be used: " + reasons);
      }
      if (isFirst) {
        progress.accept(
            "waiting up to %d s for a member (%s)".formatted(START_WAIT.toSeconds(), reasons));
      }
      Thread.sleep(RETRY_INTERVAL); // A member sends no notification when it has started.
    }
  }

  /** Adds the present time, which the member compares with its clock, and the signature. */
  private JoinRequest sign(JoinRequest request, KeyPair key) throws IOException {
    try {
      return JoinProof.sign(request.toBuilder().setClockMillis(clock.millis()).build(), key);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot sign with the key of this machine: " + e.getMessage(), e);
    }
  }

  private static Optional<String> firstKey(String file) {
    return TextFiles.withoutMark(file).strip().lines().findFirst().map(String::strip);
  }

  private MembershipFile write(JoinResponse response) throws IOException {
    PreviousData previous = new PreviousData(dataDirectory);
    if (!previous.contains(secretsKeyFile)
        && Files.exists(secretsKeyFile)
        && !firstKey(TextFiles.read(secretsKeyFile)).equals(firstKey(response.getSecretsKey()))) {
      throw new IOException(
          secretsKeyFile
              + " has another key than the cluster; delete it, or copy the file of a member, and"
              + " repeat this command");
    }
    previous
        .moveAside()
        .ifPresent(
            directory -> progress.accept("previous data of this node moved to " + directory));
    PrivateFiles.createIfMissing(secretsKeyFile, response.getSecretsKey());
    Map<String, HostPort> peers = new TreeMap<>();
    response.getPeersMap().forEach((node, peer) -> peers.put(node, HostPort.parse(peer)));
    MembershipFile received =
        new MembershipFile(
            response.getNode(),
            response.getCluster(),
            response.getShards(),
            Duration.ofMillis(response.getElectionTimeoutMillis()),
            Duration.ofMillis(response.getLeaseTermMillis()),
            peers);
    received.write(dataDirectory);
    return received;
  }
}
