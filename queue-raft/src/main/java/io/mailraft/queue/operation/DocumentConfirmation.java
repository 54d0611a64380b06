package io.mailraft.queue.operation;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredConfirmation;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rollback of a cluster document that its author does not confirm in time. The deadline is
 * replicated (I10). The leader of the control group rolls back.
 *
 * <p>The entry of the key-value store is written before the document, so a crash in between leaves
 * an entry without effect, never a document without a deadline. A rollback first marks the entry.
 * Therefore a confirmation is either refused, or it prevents the rollback.
 */
public final class DocumentConfirmation {
  /** Author of rollbacks in the history. */
  private static final String AUTHOR = "mailraft";

  private static final Logger LOG = LoggerFactory.getLogger(DocumentConfirmation.class);
  private static final Namespace<StoredConfirmation> NAMESPACE =
      Namespace.of("cluster-document", StoredConfirmation.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String KEY = "confirmation";
  private static final String FALLBACK_ZONE = "default";
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private final KeyValueStore entries;
  private final ClusterDocuments documents;
  private final InstantSource clock;

  /**
   * @param clock clock of the control group
   */
  public DocumentConfirmation(
      KeyValueStore entries, ClusterDocuments documents, InstantSource clock) {
    this.entries = entries;
    this.documents = documents;
    this.clock = clock;
  }

  /**
   * The current version waits for its confirmation.
   *
   * @param previous version that returns at the deadline
   * @param untilMillis deadline in Unix milliseconds
   */
  public record Pending(long version, long previous, long untilMillis) {}

  private record Entry(StoredConfirmation stored, Row<?> row) {
    private long untilMillis() {
      return row.writtenMillis() + stored.getWithinMillis();
    }

    private boolean concerns(ClusterDocument document) {
      return document.version() == stored.getVersion()
          && sha256(document.yaml()).equals(stored.getYamlSha256());
    }
  }

  private Optional<Entry> entry() {
    return entries.get(NAMESPACE, KEY).map(row -> new Entry(row.value(), row));
  }

  /** Returns the confirmation for which the current version waits; empty if it waits for none. */
  public Optional<Pending> pending() {
    return entry()
        .filter(entry -> entry.concerns(documents.present()))
        .map(entry ->
            new Pending(
                entry.stored().getVersion(), entry.stored().getPrevious(), entry.untilMillis()));
  }

  /**
   * Sets the deadline for a change that is about to be applied.
   *
   * @throws QueueException if another change waits for its confirmation, or if the result is
   *     unknown
   */
  public void begin(ClusterDocuments.Change change, Duration within) throws QueueException {
    StoredConfirmation stored =
        StoredConfirmation.newBuilder()
            .setVersion(change.expectedVersion() + 1)
            .setPrevious(change.expectedVersion())
            .setYamlSha256(sha256(change.yaml()))
            .setWithinMillis(within.toMillis())
            .build();
    if (!write(NAMESPACE.put(KEY, stored, entries.revision(NAMESPACE, KEY)))) {
      throw new QueueException(
          QueueException.Reason.BUSY, "another change of the cluster document is in progress");
    }
  }

  /**
   * Confirms the current version.
   *
   * @return the version; empty if none waits for a confirmation, or if its rollback has begun
   * @throws QueueException if the result is unknown
   */
  public Optional<Pending> confirm() throws QueueException {
    Optional<Pending> pending = pending();
    Optional<Entry> entry = entry().filter(found -> !found.stored().getRollingBack());
    return pending.isPresent() && entry.isPresent() && write(entry.get().row().deletion())
        ? pending
        : Optional.empty();
  }

  private boolean write(EntryChange change) throws QueueException {
    return entries.write(List.of(change));
  }

  /** Rolls back if this node leads the control group and the deadline has passed. */
  public void review() throws QueueException {
    Optional<Entry> found = entries.leading() ? entry() : Optional.empty();
    if (found.isEmpty()) {
      return;
    }
    StoredConfirmation stored = found.get().stored();
    if (!stored.getRollingBack() && clock.millis() < found.get().untilMillis()) {
      return;
    }
    long revision = found.get().row().revision();
    ClusterDocument present = documents.present();
    Optional<ClusterDocument> previous = documents.version(stored.getPrevious());
    if (!found.get().concerns(present) || previous.isEmpty()) {
      // The document was not applied, or another one has replaced it since.
      var _ = write(NAMESPACE.delete(KEY, revision));
    } else if (stored.getRollingBack()
        || write(NAMESPACE.put(KEY, stored.toBuilder().setRollingBack(true).build(), revision))) {
      rollBack(present, previous.get(), Duration.ofMillis(stored.getWithinMillis()));
    }
  }

  private void rollBack(ClusterDocument present, ClusterDocument previous, Duration within)
      throws QueueException {
    ClusterDocuments.Change change =
        new ClusterDocuments.Change(
            present.version(),
            previous.yaml(),
            AUTHOR,
            "rollback to version %d: version %d was not confirmed within %s"
                .formatted(previous.version(), present.version(), Durations.format(within)),
            reroutes(present, previous));
    if (documents.replace(change, TIMEOUT).isPresent()) {
      LOG.warn(
          "cluster document rolled back, because it was not confirmed version={} restored={}",
          present.version(),
          previous.version());
    }
  }

  /** Returns the reroutes of the previous version, and new ones for zones that it does not have. */
  private static Map<String, String> reroutes(ClusterDocument present, ClusterDocument previous) {
    Map<String, String> reroutes = new HashMap<>();
    zones(present).forEach(zone -> reroutes.put(zone, FALLBACK_ZONE));
    reroutes.keySet().removeAll(zones(previous));
    reroutes.putAll(previous.reroutes());
    return reroutes;
  }

  private static Set<String> zones(ClusterDocument document) {
    try {
      return ClusterDocumentYaml.understand(
              document.yaml(), "cluster document " + document.version())
          .settings()
          .zones()
          .keySet();
    } catch (ConfigException e) {
      // Mail of its zones waits until they exist again, or until it is rerouted.
      LOG.warn("cannot parse cluster document version={}", document.version(), e);
      return Set.of();
    }
  }

  private static ByteString sha256(String text) {
    return ByteString.copyFrom(Hashing.sha256().hashString(text, StandardCharsets.UTF_8).asBytes());
  }
}
