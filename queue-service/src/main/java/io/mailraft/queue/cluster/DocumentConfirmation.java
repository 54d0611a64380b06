package io.mailraft.queue.cluster;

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
 * Therefore a confirmation is either refused, or it prevents the rollback. There is only one entry,
 * so a change that has written it excludes other changes with a deadline for some seconds.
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

  /** Longer than a change takes from the write of its entry to that of its document. */
  private static final Duration CHANGE_TIME = Duration.ofSeconds(15);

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

    private Pending pending() {
      return new Pending(stored.getVersion(), stored.getPrevious(), untilMillis());
    }

    private boolean isFor(ClusterDocuments.Change change) {
      return stored.getPrevious() == change.expectedVersion()
          && sha256(change.yaml()).equals(stored.getYamlSha256());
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
    return entry().filter(entry -> entry.concerns(documents.present())).map(Entry::pending);
  }

  /**
   * Sets the deadline for a change that is about to be applied.
   *
   * @return false if another change came first, whose deadline must stay
   * @throws QueueException if the result is unknown
   */
  public boolean begin(ClusterDocuments.Change change, Duration within) throws QueueException {
    // The entry is read first. The write then fails if another change has begun since.
    Optional<Entry> other = entry();
    ClusterDocument present = documents.present();
    if (present.version() != change.expectedVersion()
        || other
            .filter(entry -> entry.concerns(present) || isInProgress(entry, change))
            .isPresent()) {
      return false;
    }
    StoredConfirmation stored =
        StoredConfirmation.newBuilder()
            .setVersion(change.expectedVersion() + 1)
            .setPrevious(change.expectedVersion())
            .setYamlSha256(sha256(change.yaml()))
            .setWithinMillis(within.toMillis())
            .build();
    return write(NAMESPACE.put(KEY, stored, other.map(entry -> entry.row().revision()).orElse(0L)));
  }

  private boolean isInProgress(Entry entry, ClusterDocuments.Change change) {
    return entry.stored().getPrevious() == change.expectedVersion()
        && clock.millis() < entry.row().writtenMillis() + CHANGE_TIME.toMillis();
  }

  /**
   * Removes the deadline that a failed change with the same text has left, because it would roll
   * back this change.
   *
   * @return false if another change with this text came first
   * @throws QueueException if the result is unknown
   */
  public boolean beginWithoutDeadline(ClusterDocuments.Change change) throws QueueException {
    Optional<Entry> same = entry().filter(entry -> entry.isFor(change));
    return same.isEmpty()
        || (!isInProgress(same.get(), change)
            && documents.present().version() == change.expectedVersion()
            && write(same.get().row().deletion()));
  }

  /**
   * Removes the deadline of a change that was refused after {@link #begin}. The change that came
   * first can have the same text.
   *
   * @throws QueueException if the result is unknown
   */
  public void abandon(ClusterDocuments.Change change) throws QueueException {
    Optional<Entry> own = entry().filter(entry -> entry.isFor(change));
    if (own.isPresent()) {
      var _ = write(own.get().row().deletion());
    }
  }

  /**
   * Confirms a version.
   *
   * @return empty if it does not wait for a confirmation, or if its rollback has begun
   * @throws QueueException if the result is unknown
   */
  public Optional<Pending> confirm(long version) throws QueueException {
    Optional<Entry> entry =
        entry()
            .filter(found -> found.stored().getVersion() == version)
            .filter(found -> found.concerns(documents.present()))
            .filter(found -> !found.stored().getRollingBack());
    return entry.isPresent() && write(entry.get().row().deletion())
        ? entry.map(Entry::pending)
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
