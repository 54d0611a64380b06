package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.secrets.StoredRotation;
import io.mailraft.api.secrets.StoredRotationReport;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Steps of this node in a rotation of the keys ({@link RotationLeader}).
 *
 * <p>The files of a step are on disk before the node reports it, and each step can be repeated. So
 * after a crash, the node repeats the step, and no other node is ahead of it by more than one.
 */
public final class RotationMember {
  private static final Logger LOG = LoggerFactory.getLogger(RotationMember.class);

  private final String node;
  private final Path directory;
  private final ClusterMembership queue;
  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final CertificateRenewal certificate;
  private final RotationStore store;

  /**
   * @param node name of this node
   */
  public RotationMember(
      String node,
      Path dataDirectory,
      ClusterMembership queue,
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement,
      CertificateRenewal certificate) {
    this.node = node;
    this.directory = dataDirectory.resolve("key-rotation");
    this.queue = queue;
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.certificate = certificate;
    this.store = new RotationStore(queue.entries());
  }

  /**
   * Performs the current step, unless this node has done so. Called periodically, on one thread.
   *
   * @throws QueueException if a change was not stored; the next call repeats it
   */
  public void review() throws QueueException {
    if (pending().isEmpty()) {
      return;
    }
    // After a crash, the replica passes through earlier steps, which must not be performed again.
    store.catchUp();
    Optional<StoredRotation> rotation = pending();
    if (rotation.isEmpty()) {
      return;
    }
    StoredRotationReport.Builder report = store.report(rotation.get(), node).toBuilder();
    try {
      perform(rotation.get(), report);
      report.setDone(rotation.get().getStep()).clearProblem();
      LOG.info("step of the key rotation performed step={}", rotation.get().getStep());
    } catch (IOException | GeneralSecurityException e) {
      if (!report.getProblem().equals(e.toString())) {
        LOG.warn("step of the key rotation failed, retrying step={}", rotation.get().getStep(), e);
      }
      report.setProblem(e.toString());
    }
    store.setReport(node, report.build());
  }

  private Optional<StoredRotation> pending() {
    return store
        .last()
        .filter(RotationStore.State::isRunning)
        .map(RotationStore.State::rotation)
        .filter(rotation -> store.report(rotation, node).getDone() != rotation.getStep());
  }

  private void perform(StoredRotation rotation, StoredRotationReport.Builder report)
      throws IOException, GeneralSecurityException, QueueException {
    Optional<PeerCertificates> issued = queue.peerCertificates().filter(PeerCertificates::issued);
    switch (rotation.getStep()) {
      case ROTATION_PREPARE -> {
        KeyPair next = new MachineKey(keyFile(rotation)).read();
        if (issued.isPresent()) {
          queue
              .members()
              .setKeys(
                  node, Set.of(certificate.key(), PeerCertificates.fingerprint(next.getPublic())));
        }
        report.setPublicKey(ByteString.copyFrom(next.getPublic().getEncoded()));
      }
      case ROTATION_TRUST -> {
        addSecretsKey(rotation);
        if (issued.isPresent()) {
          X509Certificate old =
              PeerCertificates.certificates(issued.get().files().certificate()).getLast();
          trust(issued.get(), List.of(old, authority(rotation)));
        }
      }
      case ROTATION_SWITCH -> {
        useSecretsKey(rotation);
        if (issued.isPresent()) {
          certificate.replaceKey(nextKey(rotation));
          issued.get().reload();
        }
      }
      case ROTATION_RETIRE -> {
        if (issued.isPresent()) {
          trust(issued.get(), List.of(authority(rotation)));
          queue.members().setKeys(node, Set.of(certificate.key()));
        }
        deleteKeyFiles();
      }
      case ROTATION_NONE, ROTATION_COMPLETE, UNRECOGNIZED ->
          throw new IOException("unknown step " + rotation.getStepValue() + "; upgrade this node");
    }
  }

  private void addSecretsKey(StoredRotation rotation) throws IOException, GeneralSecurityException {
    if (!rotation.getNodesList().contains(node)) {
      throw new IOException("this node has joined after the rotation began; remove it");
    }
    if (!rotation.getOperatorKey()) {
      secretsKey.add(
          rotation.getKeysOrThrow(node),
          nextKey(rotation).getPrivate(),
          RotationStore.bound(rotation, node));
      agreement.announce();
    }
  }

  private void useSecretsKey(StoredRotation rotation) throws IOException {
    if (!rotation.getOperatorKey()) {
      secretsKey.use(rotation.getSecretsKey());
      agreement.announce();
    } else if (!secretsKey.fingerprint().equals(rotation.getSecretsKey())) {
      throw new IOException(
          "the first line of %s is not the key %s any more; move that key to the first line"
              .formatted(secretsKey.file(), rotation.getSecretsKey()));
    }
  }

  private static X509Certificate authority(StoredRotation rotation) throws IOException {
    return ClusterAuthority.certificate(rotation.getAuthority().getCertificate().toByteArray());
  }

  private static void trust(PeerCertificates issued, List<X509Certificate> authorities)
      throws IOException {
    IssuedCertificate.writeAuthorities(issued.files(), authorities);
    issued.reload();
  }

  private Path keyFile(StoredRotation rotation) {
    return directory.resolve(rotation.getId() + ".pem");
  }

  private KeyPair nextKey(StoredRotation rotation) throws IOException {
    Path file = keyFile(rotation);
    if (!Files.exists(file)) {
      throw new IOException(file + " is lost; remove this node, and join it again afterwards");
    }
    return new MachineKey(file).read();
  }

  private void deleteKeyFiles() throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
      }
      Files.delete(directory);
    }
  }
}
