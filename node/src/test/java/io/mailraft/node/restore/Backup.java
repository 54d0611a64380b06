package io.mailraft.node.restore;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.BeginRestoreRequest;
import io.mailraft.api.admin.CreateBackupRequest;
import io.mailraft.api.admin.RestoreRecordsRequest;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The records of a backup. Those between the first and the last are grouped by their kind. */
record Backup(BackupRecord header, Map<String, List<BackupRecord>> kinds, BackupRecord end) {
  static Backup of(TestNode node) throws AdminException, IOException {
    ByteString.Output file = ByteString.newOutput();
    node.admin().stream(
        BackupsGrpc.getCreateBackupMethod(),
        CreateBackupRequest.newBuilder().setAuthor("test").setQueue(true).setWithKeys(true).build(),
        part -> part.getContent().writeTo(file));
    return parse(file.toByteString());
  }

  private static Backup parse(ByteString file) throws IOException {
    List<BackupRecord> records = new ArrayList<>();
    try (InputStream in = file.newInput()) {
      in.skipNBytes(file.substring(0, 100).toString(UTF_8).indexOf('\n') + 1);
      while (in.available() > 0) {
        records.add(BackupRecord.parseDelimitedFrom(in));
      }
    }
    Map<String, List<BackupRecord>> kinds = new LinkedHashMap<>();
    for (BackupRecord record : records.subList(1, records.size() - 1)) {
      Record change = record.getChange();
      for (EntryChange entry : change.getWriteEntries().getChangesList()) {
        Record.Builder write =
            Record.newBuilder().setWriteEntries(WriteEntries.newBuilder().addChanges(entry));
        kinds
            .computeIfAbsent(entry.getNamespace(), _ -> new ArrayList<>())
            .add(BackupRecord.newBuilder().setChange(write).build());
      }
      if (!change.hasWriteEntries()) {
        String kind = change.hasSetDocument() ? change.getKindCase().name() : "messages";
        kinds.computeIfAbsent(kind, _ -> new ArrayList<>()).add(record);
      }
    }
    return new Backup(records.getFirst(), kinds, records.getLast());
  }

  void begin(TestNode node) throws AdminException {
    BeginRestoreRequest request =
        BeginRestoreRequest.newBuilder()
            .setBackup(header.getHeader().getId())
            .setAuthor("test")
            .setHeader(header.toByteString())
            .setEnd(end.toByteString())
            .addAllKeys(end.getEnd().getKeysList())
            .build();
    var _ = node.admin().call(BackupsGrpc.getBeginRestoreMethod(), request, TIMEOUT);
  }

  /** Returns whether the restore is complete. */
  boolean write(TestNode node, List<BackupRecord> records) throws AdminException {
    RestoreRecordsRequest request =
        RestoreRecordsRequest.newBuilder()
            .setBackup(header.getHeader().getId())
            .addAllRecords(records.stream().map(BackupRecord::toByteString).toList())
            .addAllKeys(end.getEnd().getKeysList())
            .build();
    return node.admin().call(BackupsGrpc.getRestoreRecordsMethod(), request, TIMEOUT).getComplete();
  }
}
