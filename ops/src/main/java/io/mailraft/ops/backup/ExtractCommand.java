package io.mailraft.ops.backup;

import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes the mail of a backup as files. */
@Command(
    name = "extract",
    description = {
      "Writes the mail of a backup as plain files, so that another relay can send it. Needs no node.",
      "Each message becomes ID.eml, without a DKIM signature of the cluster, and ID.json with its sender and the recipients that still wait. Mail that must not leave yet is in the subdirectories held and scheduled, and mail after its deadline in expired.",
      "Exit status: 0; 1 if the backup is damaged, or the files cannot be written; 2 if the command line is wrong."
    })
public final class ExtractCommand extends BaseCommand implements Callable<Integer> {
  @Parameters(
      index = "0",
      paramLabel = "FILE",
      description = "File of \"mailraft backup\" with --queue or --data-dir.")
  private Path file = Path.of("");

  @Parameters(index = "1", paramLabel = "DIR", description = "New or empty directory.")
  private Path directory = Path.of("");

  @Option(
      names = "--shard",
      paramLabel = "SHARD",
      split = ",",
      description =
          "Only the mail of these shards, like shard-0,shard-2. For backups of several stopped nodes.")
  private List<String> shards = new ArrayList<>();

  @Mixin private PassphraseOptions passphrase = new PassphraseOptions();

  @Override
  public Integer call() throws AdminException {
    if (!Files.isRegularFile(file)) {
      throw invalid("there is no file " + file);
    }
    try {
      if (Files.isRegularFile(directory) || !DurableFiles.list(directory).isEmpty()) {
        throw invalid(directory + " is not an empty directory; choose a new one");
      }
      BackupFile backup = BackupFile.open(file, passphrase.forReading());
      if (!backup.header().getQueue()) {
        throw new IOException(file + " has no mail, because it was written without --queue");
      }
      List<String> known =
          IntStream.range(0, backup.header().getShards())
              .mapToObj(number -> "shard-" + number)
              .toList();
      if (!known.containsAll(shards)) {
        throw invalid("--shard: the shards are " + String.join(", ", known));
      }
      PrivateFiles.createDirectories(directory);
      try (MessageFiles files =
          new MessageFiles(
              directory,
              InstantSource.system().instant(),
              shard -> shards.isEmpty() || shards.contains(shard))) {
        backup.read(batch -> {
          for (BackupRecord record : batch) {
            files.add(record.getChange());
          }
        });
        DurableFiles.syncTree(directory);
        files
            .counts()
            .forEach((place, messages) -> out().println(place + ": " + messages + " messages"));
      }
      BackupCommand.warnIfIncomplete(backup.header(), backup.end(), err());
      return 0;
    } catch (IOException e) {
      err().println("mailraft: cannot extract: " + FileErrors.text(e));
      return ExitStatus.FAILED;
    }
  }
}
