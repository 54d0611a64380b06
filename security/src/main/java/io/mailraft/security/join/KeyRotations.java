package io.mailraft.security.join;

import io.mailraft.api.admin.KeyRotation;
import io.mailraft.api.admin.NodeAuthentication;
import io.mailraft.api.secrets.RotationStep;
import io.mailraft.api.secrets.StoredRotation;
import io.mailraft.api.secrets.StoredRotationReport;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsKeyAgreement.NodeKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Start and progress of rotations of the keys, for operators. Thread-safe. */
public final class KeyRotations {
  private final Path dataDirectory;
  private final ClusterMembership queue;
  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final RotationStore store;

  public KeyRotations(
      Path dataDirectory,
      ClusterMembership queue,
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement) {
    this.dataDirectory = dataDirectory;
    this.queue = queue;
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.store = new RotationStore(queue.entries());
  }

  /**
   * Begins a rotation, unless one is running. Returns its progress.
   *
   * @throws QueueException if the rotation could not be completed now, or the result is unknown;
   *     the message says what to do
   */
  public KeyRotation begin() throws QueueException {
    store.catchUp();
    Optional<RotationStore.State> last = store.last();
    if (last.filter(RotationStore.State::isRunning).isEmpty()) {
      checkMembers();
      StoredRotation.Builder rotation =
          StoredRotation.newBuilder()
              .setId(UUID.randomUUID().toString())
              .setStep(RotationStep.ROTATION_PREPARE);
      operatorKey(last).ifPresent(key -> rotation.setOperatorKey(true).setSecretsKey(key));
      // Not written if another operator has begun one at the same time.
      var _ =
          store.write(
              last.map(RotationStore.State::revision).orElse(0L), rotation.build(), List.of());
    }
    return progress().orElseThrow();
  }

  private void checkMembers() throws QueueException {
    if (queue.peerCertificates().isEmpty()
        && Files.exists(PeerCertificateFiles.issued(dataDirectory).certificate())) {
      throw refusal("this node does not use its certificate yet; restart it first");
    }
    for (Member member : queue.members().present()) {
      Optional<String> obstacle = obstacle(member);
      if (obstacle.isPresent()) {
        throw refusal("node " + member.name() + " " + obstacle.get());
      }
    }
  }

  private Optional<String> obstacle(Member member) {
    String remove =
        "remove it with " + ShellCommand.inQuotes("mailraft node remove %s", member.name());
    return switch (member.state()) {
      case JOINING -> Optional.of("joins the cluster; wait until it is active, or " + remove);
      case REMOVING, REMOVED -> Optional.of("leaves the cluster; wait until it has left");
      case ACTIVE ->
          Optional.ofNullable(queue.cluster().nodes().get(member.name()))
                  .filter(NodeRecord::live)
                  .isPresent()
              ? Optional.empty()
              : Optional.of(
                  "does not run, and each member needs the new keys; start it, or " + remove);
    };
  }

  /**
   * Returns the fingerprint of the new key that the operator has given to all nodes; empty if the
   * cluster creates the key. A node never writes to {@code node.secretsKeyFile}: the file is often
   * a copy that a tool overwrites, and the new key would then be lost.
   */
  private Optional<String> operatorKey(Optional<RotationStore.State> last) throws QueueException {
    try {
      secretsKey.reload();
    } catch (IOException e) {
      throw new QueueException(Reason.INVALID, String.valueOf(e.getMessage()), e);
    }
    Optional<String> problem = agreement.problem();
    Map<String, NodeKeys> nodes = new TreeMap<>();
    for (Member member : queue.members().present()) {
      agreement.announced(member.name()).ifPresent(keys -> nodes.put(member.name(), keys));
    }
    List<String> files =
        nodes.entrySet().stream()
            .flatMap(node ->
                node.getValue().operatorFile().stream().map(file -> file + " on " + node.getKey()))
            .toList();
    String key = secretsKey.fingerprint();
    if (!files.isEmpty() && !isNewEverywhere(key, nodes, last)) {
      throw refusal(
          ("the cluster does not change node.secretsKeyFile (%s). Create a key with \"openssl rand -hex"
                  + " 32\", and insert it as the first line of the key file on all nodes; keep the other"
                  + " lines. The nodes read the file within seconds. Then repeat this command")
              .formatted(String.join(", ", files)));
    }
    if (problem.isPresent()) {
      throw refusal(problem.get());
    }
    if (files.isEmpty()
        && nodes.values().stream()
            .anyMatch(keys -> keys.fingerprints().size() >= SecretsKey.KEYS_MAX)) {
      throw refusal(
          "the key file has %d keys; delete its last lines on all nodes, which only old backups need"
              .formatted(SecretsKey.KEYS_MAX));
    }
    return files.isEmpty() ? Optional.empty() : Optional.of(key);
  }

  private boolean isNewEverywhere(
      String key, Map<String, NodeKeys> nodes, Optional<RotationStore.State> last) {
    Optional<String> previous =
        last.map(state -> state.rotation().getSecretsKey())
            .or(() ->
                queue.restorer().restore().map(restore -> restore.getBackup().getSecretsKey()));
    return !previous.equals(Optional.of(key))
        && nodes.values().stream()
            .map(NodeKeys::fingerprints)
            .allMatch(keys -> keys.size() > 1 && keys.getFirst().equals(key));
  }

  private static QueueException refusal(String text) {
    return new QueueException(Reason.INVALID, text);
  }

  /** Returns the progress of the last rotation; empty if there was none. */
  public Optional<KeyRotation> progress() {
    return store.last().map(this::progress);
  }

  private KeyRotation progress(RotationStore.State state) {
    StoredRotation rotation = state.rotation();
    List<Member> members = queue.members().present();
    KeyRotation.Builder progress =
        KeyRotation.newBuilder()
            .setId(rotation.getId())
            .setComplete(!state.isRunning())
            .setStep(text(rotation.getStep()))
            .setSecretsKey(rotation.getSecretsKey())
            .setSecretsKeyFile(secretsKey.file().toAbsolutePath().toString())
            .addAllNodes(rotation.getNodesList())
            .setAuthentication(authentication());
    rotation.getNodesList().stream()
        .filter(name -> members.stream().noneMatch(member -> member.name().equals(name)))
        .forEach(progress::addDeparted);
    for (Member member : state.isRunning() ? members : List.<Member>of()) {
      StoredRotationReport report = store.report(rotation, member.name());
      if (report.getDone() != rotation.getStep() || member.state() != Member.State.ACTIVE) {
        progress.addWaitsFor(
            member.name()
                + obstacle(member)
                    .map(text -> ", which " + text)
                    .orElse(report.getProblem().isEmpty() ? "" : ": " + report.getProblem()));
      }
    }
    return progress.build();
  }

  private NodeAuthentication authentication() {
    return queue
        .peerCertificates()
        .map(used ->
            used.issued()
                ? NodeAuthentication.NODE_AUTHENTICATION_ISSUED_CERTIFICATES
                : NodeAuthentication.NODE_AUTHENTICATION_OWN_CERTIFICATES)
        .orElse(
            queue.members().list().size() > 1
                ? NodeAuthentication.NODE_AUTHENTICATION_SHARED_SECRET
                : NodeAuthentication.NODE_AUTHENTICATION_NONE);
  }

  private static String text(RotationStep step) {
    return switch (step) {
      case ROTATION_PREPARE -> "step 1 of 4: the nodes create their new keys";
      case ROTATION_TRUST -> "step 2 of 4: the nodes store the new keys of the cluster";
      case ROTATION_SWITCH -> "step 3 of 4: the nodes switch to the new keys";
      case ROTATION_RETIRE ->
          "step 4 of 4: the old keys are retired, and all secrets are encrypted again";
      case ROTATION_NONE, ROTATION_COMPLETE, UNRECOGNIZED -> "";
    };
  }

  /** Returns a notice for operators while a rotation is running. */
  public Optional<String> notice() {
    return progress()
        .filter(progress -> !progress.getComplete())
        .map(progress ->
            "the keys of the cluster are being replaced, "
                + progress.getStep()
                + (progress.getWaitsForCount() == 0
                    ? ""
                    : "; waiting for " + String.join("; ", progress.getWaitsForList())));
  }
}
