package io.mailraft.security.join;

import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.RotationStep;
import io.mailraft.api.secrets.StoredRotation;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task of the control leader that begins the next step of a rotation when all members have
 * performed the current one. It keeps no state, and begins each step with one conditional write, so
 * any leader can continue.
 *
 * <p>The new key for secrets is in the log only encrypted for a new key pair of each member. The
 * members report these public keys through the log. Somebody who has the old authority cannot
 * report one, because nodes accept only the {@link Member#keys} of members.
 */
public final class RotationLeader {
  private static final Logger LOG = LoggerFactory.getLogger(RotationLeader.class);

  private final String cluster;
  private final ClusterMembership queue;
  private final SecretsKey secretsKey;
  private final ClusterAuthority authority;
  private final JoinTokens tokens;
  private final RotationStore store;

  /**
   * @param cluster name of the cluster
   */
  public RotationLeader(
      String cluster,
      ClusterMembership queue,
      SecretsKey secretsKey,
      ClusterAuthority authority,
      JoinTokens tokens) {
    this.cluster = cluster;
    this.queue = queue;
    this.secretsKey = secretsKey;
    this.authority = authority;
    this.tokens = tokens;
    this.store = new RotationStore(queue.entries());
  }

  /**
   * Begins the next step, if it is due and this node leads. Called periodically, on one thread.
   *
   * @throws QueueException if a change was not stored; the next call repeats it
   */
  public void review() throws QueueException, IOException, GeneralSecurityException {
    Optional<RotationStore.State> state = store.last().filter(RotationStore.State::isRunning);
    if (state.isEmpty() || !queue.entries().leading()) {
      return;
    }
    StoredRotation rotation = state.get().rotation();
    List<Member> members = queue.members().present();
    if (!members.stream().allMatch(member -> isReady(member, rotation))) {
      return;
    }
    StoredRotation.Builder next = rotation.toBuilder();
    List<EntryChange> others = new ArrayList<>();
    switch (rotation.getStep()) {
      case ROTATION_PREPARE ->
          createKeys(rotation, members, next.setStep(RotationStep.ROTATION_TRUST));
      case ROTATION_TRUST -> {
        next.setStep(RotationStep.ROTATION_SWITCH).clearKeys();
        if (rotation.hasAuthority()) {
          others.add(authority.replacement(rotation.getAuthority()));
        }
      }
      case ROTATION_SWITCH -> next.setStep(RotationStep.ROTATION_RETIRE);
      case ROTATION_RETIRE -> {
        // Last, so that it includes secrets whose writes began before the nodes switched.
        if (!SealedEntries.sealAgain(queue.entries(), secretsKey)) {
          return;
        }
        // The lost machine can have one in the history of a shell.
        tokens.deleteAll();
        next.setStep(RotationStep.ROTATION_COMPLETE).clearAuthority();
      }
      case ROTATION_NONE, ROTATION_COMPLETE, UNRECOGNIZED ->
          throw new IOException("unknown step " + rotation.getStepValue() + "; upgrade this node");
    }
    if (store.write(state.get().revision(), next.build(), others)) {
      LOG.info("key rotation advanced step={} secretsKey={}", next.getStep(), next.getSecretsKey());
    }
  }

  /** A node that leaves must get no new key, and may still be needed for a majority. */
  private boolean isReady(Member member, StoredRotation rotation) {
    return member.state() == Member.State.ACTIVE
        && store.report(rotation, member.name()).getDone() == rotation.getStep();
  }

  private void createKeys(
      StoredRotation rotation, List<Member> members, StoredRotation.Builder next)
      throws IOException, GeneralSecurityException {
    SecretsKey key = secretsKey;
    if (!rotation.getOperatorKey()) {
      key = secretsKey.generate();
      next.setSecretsKey(key.fingerprint());
      for (Member member : members) {
        byte[] reported = store.report(rotation, member.name()).getPublicKey().toByteArray();
        PublicKey receiver =
            KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(reported));
        next.putKeys(
            member.name(), key.wrap(receiver, RotationStore.bound(rotation, member.name())));
      }
    }
    members.forEach(member -> next.addNodes(member.name()));
    if (authority.certificate().isPresent()) {
      next.setAuthority(authority.create(cluster, key));
    }
  }
}
