package io.mailraft.ops.backup;

import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.BeginRestoreRequest;
import io.mailraft.api.admin.RestoreRecordsRequest;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores a new cluster from a backup. */
@Command(
    name = "restore",
    description = {
      "Restores a backup into a new cluster. Refuses to change a cluster that is in use.",
      "A backup with a passphrase contains the key for its secrets, which are then encrypted again with the key of the new cluster. For other backups, the nodes need the key file of the former cluster.",
      "A changed or incomplete file is refused before anything is restored. Until the restore is complete, the cluster accepts and delivers no mail; repeat an interrupted one with the same file.",
      "Exit status: 0; 1 if the file is damaged or the cluster refuses it; 2 if the command line is"
          + " wrong; 3 if the node cannot be reached."
    })
public final class RestoreCommand extends AdminCommand implements Callable<Integer> {

  /** Long enough for an election. */
  private static final Duration BATCH_TIMEOUT = Duration.ofMinutes(1);

  @Parameters(index = "0", paramLabel = "FILE", description = "File of \"mailraft backup\".")
  private Path file = Path.of("");

  @Option(
      names = "--without-secrets",
      description = "Omits secrets and DKIM keys, because the file with their key is lost.")
  private boolean withoutSecrets;

  @Option(
      names = "--old-key",
      description =
          "Accepts a backup whose key this node knows as one that \"mailraft node rotate-keys\" has replaced. Whoever has the old key could have changed it.")
  private boolean oldKey;

  @Option(
      names = "--unverified",
      description =
          "Accepts an unencrypted backup that cannot be authenticated, because the key for secrets is lost. Whoever can write to the file could have changed it.")
  private boolean unverified;

  @Mixin private PassphraseOptions passphrase = new PassphraseOptions();

  @Override
  public Integer call() throws AdminException {
    refuseJson();
    BackupEnd end;
    BackupHeader header;
    try {
      BackupFile backup = BackupFile.open(file, passphrase.forReading());
      header = backup.header();
      end = backup.end();
      restore(backup);
    } catch (NoSuchFileException e) {
      throw invalid("there is no file " + file, e);
    } catch (IOException e) {
      err().println("mailraft: cannot restore: " + FileErrors.text(e));
      return ExitStatus.FAILED;
    }
    BackupCommand.warnIfIncomplete(header, end, err());
    PrintWriter out = out();
    out.println(
        "Restored the state of cluster %s at %s: %d versions of the cluster document, %d entries."
            .formatted(
                header.getCluster(),
                ConsoleText.time(header.getCreatedMillis()),
                end.getDocuments(),
                end.getEntries()));
    if (end.getMessages() > 0) {
      out.println(
          """
          Restored %d messages with %d deliveries. They are held, because some may have been delivered
          after the backup. To see and release them:
            mailraft message list --tag restored
            mailraft message release --tag restored --reason 'restored'
          Deliveries that were held before the backup have the tag restored-held.\
          """
              .formatted(end.getMessages(), end.getDeliveries()));
    }
    return 0;
  }

  private void restore(BackupFile backup) throws AdminException, IOException {
    String id = backup.header().getId();
    BeginRestoreRequest begin =
        BeginRestoreRequest.newBuilder()
            .setBackup(id)
            .setHeader(BackupRecord.newBuilder().setHeader(backup.header()).build().toByteString())
            .setEnd(BackupRecord.newBuilder().setEnd(backup.end()).build().toByteString())
            .setAuthor(CurrentUser.name())
            .setWithoutSecrets(withoutSecrets)
            .setOldKey(oldKey)
            .addAllKeys(backup.keys())
            .setUnverified(unverified || (withoutSecrets && backup.isEncrypted()))
            .build();
    var _ = rpc(BackupsGrpc.getBeginRestoreMethod(), begin);
    backup.read(records -> {
      RestoreRecordsRequest batch =
          RestoreRecordsRequest.newBuilder()
              .setBackup(id)
              .addAllKeys(backup.keys())
              .addAllRecords(records.stream().map(BackupRecord::toByteString).toList())
              .build();
      var _ = client().call(BackupsGrpc.getRestoreRecordsMethod(), batch, BATCH_TIMEOUT);
    });
  }
}
