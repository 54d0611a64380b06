package io.mailraft.security.secrets;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Comparison of the secrets keys of all nodes. Each node stores the fingerprints of its keys. A
 * node writes secrets only while all live nodes have the key that it encrypts with, because the
 * others could not read them. It must also have their keys, because its own can be a replaced one.
 */
public final class SecretsKeyAgreement {
  private static final Logger LOG = LoggerFactory.getLogger(SecretsKeyAgreement.class);
  private static final Namespace<NodeKeys> NAMESPACE =
      Namespace.ofText("secrets-keys", EntryBackup.BACKUP_OMITTED)
          .as(NodeKeys::parse, NodeKeys::text);

  private final String node;
  private final SecretsKey key;
  private final boolean isOperatorFile;
  private final KeyValueStore entries;
  private final Supplier<Collection<String>> liveNodes;

  /**
   * Creates the comparison.
   *
   * @param node name of this node
   * @param isOperatorFile whether {@code node.secretsKeyFile} names the file of the key
   * @param liveNodes returns the names of all nodes with a valid lease
   */
  public SecretsKeyAgreement(
      String node,
      SecretsKey key,
      boolean isOperatorFile,
      KeyValueStore entries,
      Supplier<Collection<String>> liveNodes) {
    this.node = node;
    this.key = key;
    this.isOperatorFile = isOperatorFile;
    this.entries = entries;
    this.liveNodes = liveNodes;
  }

  /**
   * Keys of a node. The stored form has a line for each fingerprint, then one with the file.
   *
   * @param fingerprints that of the key that encrypts, then the others
   * @param operatorFile absolute path of {@code node.secretsKeyFile}; empty if it is not set
   */
  public record NodeKeys(List<String> fingerprints, Optional<String> operatorFile) {
    private static NodeKeys parse(String text) {
      return new NodeKeys(
          text.lines().takeWhile(line -> !line.startsWith("/")).toList(),
          text.lines().filter(line -> line.startsWith("/")).findFirst());
    }

    private String text() {
      return String.join("\n", fingerprints) + operatorFile.map(file -> "\n" + file).orElse("");
    }
  }

  /** Stores the fingerprints of this node, if they differ from the stored ones. */
  public void announce() {
    NodeKeys own =
        new NodeKeys(
            key.fingerprints(),
            Optional.of(key.file().toAbsolutePath().toString()).filter(_ -> isOperatorFile));
    try {
      entries.put(NAMESPACE, node, own);
    } catch (QueueException e) {
      // During an upgrade or an election. The caller repeats this.
      LOG.debug("fingerprint of the secrets key not stored", e);
    }
  }

  /** Returns the keys of a node; empty if it has not reported them. */
  public Optional<NodeKeys> announced(String name) {
    return entries.value(NAMESPACE, name);
  }

  /** Returns why secrets cannot be stored now, and what to do; empty if they can. */
  public Optional<String> problem() {
    announce();
    for (String other : liveNodes.get()) {
      Optional<NodeKeys> keys = announced(other);
      if (keys.isEmpty()) {
        return Optional.of(
            "node " + other + " has not reported its secrets key yet; try again when it runs");
      }
      boolean hasOwnKey = keys.get().fingerprints().contains(key.fingerprint());
      boolean isKnown = key.fingerprints().contains(keys.get().fingerprints().getFirst());
      if (hasOwnKey != isKnown) {
        // One of the files is from before a rotation, and its key can be in other hands.
        String newer = isKnown ? node : other;
        String older = isKnown ? other : node;
        return Optional.of(
            "node %s has a newer secrets key than node %s; copy the key file of %s to %s"
                .formatted(newer, older, newer, older));
      }
      if (!hasOwnKey) {
        return Optional.of(
            ("node %s has the secrets key %s, and %s has %s in %s; copy the file from the node with which"
                    + " the first secret was stored to all others, and restart those one at a time")
                .formatted(
                    other,
                    keys.get().fingerprints().getFirst(),
                    node,
                    key.fingerprint(),
                    key.file()));
      }
    }
    return Optional.empty();
  }
}
