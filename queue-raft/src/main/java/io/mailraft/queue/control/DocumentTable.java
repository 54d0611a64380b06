package io.mailraft.queue.control;

import io.mailraft.api.log.SetDocument;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Part of the control state machine that stores the cluster document.
 *
 * <p>A new document names the version on which it is based, and is rejected if that is not the
 * current one (compare-and-set). The record says how many previous versions are kept. If a record
 * is repeated because the reply was lost, its token identifies the repetition.
 */
final class DocumentTable {
  private DocumentRow current = new DocumentRow(ClusterDocument.NONE, 0);

  ClusterDocument document() {
    return current.document();
  }

  void load(ReadView view) {
    current =
        view.get(DocumentRow.TABLE, DocumentRow.PRESENT)
            .map(DocumentRow::of)
            .orElseGet(() -> new DocumentRow(ClusterDocument.NONE, 0));
  }

  /**
   * Stores the next version of the document, unless the record is based on another version than the
   * current one.
   */
  ApplyResult set(SetDocument record, AppliedPosition at, Batch batch) {
    if (record.getRestoredVersion() > 0) {
      return restore(record, at, batch);
    }
    long before = document().version();
    if (record.getExpectedVersion() != before) {
      return isRepeated(record, batch)
          ? new ApplyResult.Accepted(at.index(), record.getExpectedVersion() + 1)
          : new ApplyResult.Refused(
              at.index(),
              "the cluster document is at version "
                  + before
                  + ", not "
                  + record.getExpectedVersion());
    }
    if (before > 0) {
      batch.put(DocumentRow.TABLE, DocumentRow.past(before), current.bytes());
    }
    current = row(before + 1, record, at.stampMillis());
    batch.put(DocumentRow.TABLE, DocumentRow.PRESENT, current.bytes());
    trim(Math.max(1, record.getKeep()), batch);
    return new ApplyResult.Accepted(at.index(), document().version());
  }

  private static DocumentRow row(long version, SetDocument record, long stampMillis) {
    return new DocumentRow(
        new ClusterDocument(
            version,
            record.getYaml(),
            record.getAuthor(),
            stampMillis,
            record.getComment(),
            record.getReroutesMap()),
        record.getToken());
  }

  /**
   * Stores a version of a backup. The newest one replaces the document of the new cluster. The
   * others follow, and are never in force.
   */
  private ApplyResult restore(SetDocument record, AppliedPosition at, Batch batch) {
    long version = record.getRestoredVersion();
    long millis = record.getRestoredMillis() == 0 ? at.stampMillis() : record.getRestoredMillis();
    DocumentRow row = row(version, record, millis);
    if (version > document().version()) {
      current = row;
      batch.put(DocumentRow.TABLE, DocumentRow.PRESENT, row.bytes());
    } else if (version < document().version()) {
      batch.put(DocumentRow.TABLE, DocumentRow.past(version), row.bytes());
    }
    return new ApplyResult.Accepted(at.index(), version);
  }

  /** Returns whether this record was applied before. */
  private boolean isRepeated(SetDocument record, Batch batch) {
    long version = record.getExpectedVersion() + 1;
    Optional<DocumentRow> row =
        version == document().version()
            ? Optional.of(current)
            : batch.get(DocumentRow.TABLE, DocumentRow.past(version)).map(DocumentRow::of);
    return record.getToken() != 0
        && row.filter(found -> found.token() == record.getToken()).isPresent();
  }

  /** Removes old versions by a scan, because restored ones can have gaps of any size. */
  private void trim(long keep, Batch batch) {
    long first = Math.max(1, document().version() - keep + 1);
    List<byte[]> keys = new ArrayList<>();
    batch.scan(
        DocumentRow.TABLE,
        DocumentRow.FIRST_PAST,
        DocumentRow.past(first),
        (key, _) -> keys.add(key));
    keys.forEach(key -> batch.delete(DocumentRow.TABLE, key));
    // A scan does not see the rows that the current batch has written. They are the newest ones.
    for (long version = first - 1;
        batch.contains(DocumentRow.TABLE, DocumentRow.past(version));
        version--) {
      batch.delete(DocumentRow.TABLE, DocumentRow.past(version));
    }
  }
}
