package io.mailraft.queue.control;

import io.mailraft.api.stored.StoredDocument;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import java.nio.ByteBuffer;

/**
 * Row of the table of cluster documents. The current version has a fixed key; previous versions are
 * stored by version number.
 *
 * @param token token of the record that created the version; 0 if it had none
 */
record DocumentRow(ClusterDocument document, long token) {
  static final Table TABLE = new Table("document", Removal.ANY, false);
  static final byte[] PRESENT = {0};
  static final byte[] FIRST_PAST = {1};

  /** Returns the key of a previous version. Keys are sorted by version. */
  static byte[] past(long version) {
    return ByteBuffer.allocate(1 + Long.BYTES).put((byte) 1).putLong(version).array();
  }

  static DocumentRow of(byte[] bytes) {
    StoredDocument row =
        Rows.parse(StoredDocument.parser(), bytes, "a row of the cluster document");
    return new DocumentRow(
        new ClusterDocument(
            row.getVersion(),
            row.getYaml(),
            row.getAuthor(),
            row.getStampMillis(),
            row.getComment(),
            row.getReroutesMap()),
        row.getToken());
  }

  byte[] bytes() {
    return StoredDocument.newBuilder()
        .setVersion(document.version())
        .setYaml(document.yaml())
        .setAuthor(document.author())
        .setStampMillis(document.stampMillis())
        .setComment(document.comment())
        .putAllReroutes(document.reroutes())
        .setToken(token)
        .build()
        .toByteArray();
  }
}
