package io.mailraft.security.join;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.mailraft.api.credentials.StoredJoinToken;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.replication.raft.auth.NodeAdmission.RefusedException;
import io.mailraft.replication.raft.member.Member;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Replicated join tokens. Only their hashes are stored. A token admits one machine, which is
 * identified by its key, under one name and address. The machine can repeat its request until it is
 * an active member.
 */
public final class JoinTokens {
  static final Namespace<StoredJoinToken> NAMESPACE =
      Namespace.of("join-tokens", StoredJoinToken.parser(), EntryBackup.BACKUP_OMITTED);
  private static final int SECRET_BYTES = 16;

  /** Tokens that can exist at a time, used ones included. */
  private static final int TOKENS_MAX = 200;

  private final KeyValueStore entries;
  private final Function<String, Optional<Member>> members;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  /**
   * @param members returns the member or removed node with a name
   * @param clock clock of the cluster
   */
  public JoinTokens(
      KeyValueStore entries, Function<String, Optional<Member>> members, InstantSource clock) {
    this.members = members;
    this.entries = entries;
    this.clock = clock;
  }

  /**
   * Creates a token.
   *
   * @return its secret
   * @throws QueueException if there are too many tokens, or the result is unknown
   */
  ByteString create(Duration validity) throws QueueException {
    Instant now = clock.instant();
    List<Row<StoredJoinToken>> all = entries.list(NAMESPACE, "", "", TOKENS_MAX);
    List<EntryChange> expired =
        all.stream().filter(row -> !until(row).isAfter(now)).map(Row::deletion).toList();
    entries.deleteUnchanged(expired.stream());
    if (all.size() - expired.size() >= TOKENS_MAX) {
      throw new QueueException(
          QueueException.Reason.BUSY,
          "there are " + TOKENS_MAX + " join tokens; wait until some have expired");
    }
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    StoredJoinToken token =
        StoredJoinToken.newBuilder().setUntilMillis(now.plus(validity).toEpochMilli()).build();
    entries.put(NAMESPACE, key(secret), token);
    return ByteString.copyFrom(secret);
  }

  /**
   * Checks whether a token exists and is valid. A used one is, for the machine that has used it.
   *
   * @throws RefusedException if it is not
   */
  void check(byte[] secret) throws RefusedException {
    var _ = find(secret);
  }

  /** Returns the name to which a token is bound; empty if there is none yet. */
  Optional<String> name(byte[] secret) throws RefusedException {
    return Optional.of(find(secret).value().getNode()).filter(name -> !name.isEmpty());
  }

  /**
   * Binds a token to a machine, before the machine is added to the members.
   *
   * @param machine public key of the machine, which has proved that it has the private key
   * @param node name that the machine gets
   * @throws RefusedException if the token is bound to another machine, name or address, or the
   *     result is unknown
   */
  void use(byte[] secret, byte[] machine, String node, HostPort address) throws RefusedException {
    Row<StoredJoinToken> found = find(secret);
    ByteString user = ByteString.copyFrom(hash(machine));
    StoredJoinToken stored = found.value();
    if (!stored.getUsedBy().isEmpty() && !stored.getUsedBy().equals(user)) {
      throw used();
    }
    if (!stored.getNode().isEmpty()
        && !(stored.getNode().equals(node) && stored.getAddress().equals(address.toString()))) {
      throw new RefusedException(
          "this join token was used for node %s at %s; use the same name and address, or create another token with \"mailraft node token\""
              .formatted(stored.getNode(), stored.getAddress()));
    }
    write(found, stored.toBuilder().setUsedBy(user).setNode(node).setAddress(address.toString()));
  }

  /** Lets the machine use another name or address, because the cluster has refused this one. */
  void release(byte[] secret) throws RefusedException {
    Row<StoredJoinToken> found = find(secret);
    if (!found.value().hasGeneration()) {
      write(found, found.value().toBuilder().clearNode().clearAddress());
    }
  }

  /**
   * Binds a token to a member for ever. Call this method before the machine gets any key.
   *
   * @throws RefusedException if the token has got another name meanwhile, or was deleted
   */
  void complete(byte[] secret, Member member) throws RefusedException {
    Row<StoredJoinToken> found = find(secret);
    if (!found.value().getNode().equals(member.name())) {
      throw used();
    }
    write(found, found.value().toBuilder().setGeneration(member.generation()));
  }

  private void write(Row<StoredJoinToken> found, StoredJoinToken.Builder next)
      throws RefusedException {

    try {
      if (!entries.write(List.of(found.replacement(next.build())))) {
        throw used();
      }
    } catch (QueueException e) {
      throw new RefusedException(e.getMessage() + "; try again", e);
    }
  }

  /**
   * Deletes the tokens with which a running node has joined, as soon as it is active. Only the node
   * itself knows that it runs: a machine that has lost its data is an active member all the time.
   */
  public void deleteUsed(String node) throws QueueException {
    if (members.apply(node).filter(member -> member.state() == Member.State.ACTIVE).isPresent()) {
      delete(token -> token.hasGeneration() && token.getNode().equals(node));
    }
  }

  /** Deletes all tokens. */
  void deleteAll() throws QueueException {
    delete(_ -> true);
  }

  private void delete(Predicate<StoredJoinToken> selected) throws QueueException {
    for (Row<StoredJoinToken> row : entries.list(NAMESPACE, "", "", 2 * TOKENS_MAX)) {
      if (selected.test(row.value())) {
        entries.delete(NAMESPACE, row.key());
      }
    }
  }

  /** Returns whether the member that has used a token was removed since. */
  private boolean hasLeft(StoredJoinToken token) {
    return token.hasGeneration()
        && members
            .apply(token.getNode())
            .filter(member -> member.generation() == token.getGeneration())
            .filter(member -> member.isPresent() && member.state() != Member.State.REMOVING)
            .isEmpty();
  }

  private static RefusedException used() {
    return new RefusedException(
        "another machine has used this join token; create one for each machine with \"mailraft node"
            + " token\"");
  }

  private static Instant until(Row<StoredJoinToken> row) {
    return Instant.ofEpochMilli(row.value().getUntilMillis());
  }

  private Row<StoredJoinToken> find(byte[] secret) throws RefusedException {
    Row<StoredJoinToken> found =
        entries
            .get(NAMESPACE, key(secret))
            .filter(each -> !hasLeft(each.value()))
            .orElseThrow(() ->
                new RefusedException(
                    "the join token is unknown, was used, or has expired; create another one with"
                        + " \"mailraft node token\""));
    if (new RotationStore(entries).isRunning()) {
      throw new RefusedException(RotationStore.NO_JOINS);
    }
    if (!until(found).isAfter(clock.instant())) {
      throw new RefusedException(
          "the join token expired at "
              + until(found)
              + "; create another one with \"mailraft node token\"");
    }
    return found;
  }

  private static String key(byte[] secret) {
    return HexFormat.of().formatHex(hash(secret));
  }

  private static byte[] hash(byte[] bytes) {
    return Hashing.sha256().hashBytes(bytes).asBytes();
  }
}
