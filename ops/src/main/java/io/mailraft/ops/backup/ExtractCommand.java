package io.mailraft.ops.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
      "Each message becomes ID.eml, and ID.json with its envelope sender and the recipients that still wait. Recipients who get another content or sender have files of their own, like ID.002.eml."
          + " Mail that the cluster would not send now, like held mail or mail to suppressed recipients, is in subdirectories by the reason.",
      "With the key for secrets, the mail gets its DKIM signatures, links to unsubscribe and return paths. The key comes from --key-file, from a backup with a passphrase, or from the node on this machine.",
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

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Copy of the key for secrets, secrets.key, for a backup that lacks it.")
  private Optional<Path> keyFile = Optional.empty();

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description =
          "Settings of a node of the cluster, for its users file, its name servers and delivery.tls (default: those of the installed node).")
  private Optional<Path> settings = Optional.empty();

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
      if (!write(backup, shards.stream().map(known::indexOf).toList())) {
        err().println("mailraft: cannot extract; " + directory + " is incomplete");
        return ExitStatus.FAILED;
      }
      BackupCommand.warnIfIncomplete(backup.header(), backup.end(), err());
      return 0;
    } catch (IOException e) {
      err().println("mailraft: cannot extract: " + FileErrors.text(e));
      return ExitStatus.FAILED;
    }
  }

  /** Returns false if the program of a node has reported a failure. */
  private boolean write(BackupFile backup, List<Integer> shardNumbers)
      throws IOException, AdminException {
    ProcessBuilder writer =
        NodeProgram.of(this, "write-mail").redirectOutput(ProcessBuilder.Redirect.INHERIT);
    List<String> words = writer.command();
    words.addAll(List.of("--to", directory.toAbsolutePath().toString()));
    keyFile.ifPresent(key -> words.addAll(List.of("--key-file", key.toAbsolutePath().toString())));
    shardNumbers.forEach(number -> words.addAll(List.of("--shard", number.toString())));
    // Any user may extract a backup, also one who cannot read the settings of the installed node.
    writer
        .environment()
        .computeIfPresent(
            "MAILRAFT_SETTINGS",
            (_, installed) ->
                settings.isEmpty() && Files.isReadable(Path.of(installed)) ? installed : "");
    BackupEnd end =
        backup.isEncrypted() ? backup.end() : backup.end().toBuilder().clearKeys().build();
    Process process = writer.start();
    // A write fails only after the process has ended, and the process has printed the cause.
    try (PrintStream out = new PrintStream(process.getOutputStream(), false, UTF_8)) {
      BackupRecord.newBuilder().setEnd(end).build().writeDelimitedTo(out);
      BackupRecord.newBuilder().setHeader(backup.header()).build().writeDelimitedTo(out);
      backup.read(batch -> {
        for (BackupRecord record : out.checkError() ? List.<BackupRecord>of() : batch) {
          record.writeDelimitedTo(out);
        }
      });
    } finally {
      var _ = process.onExit().join();
    }
    return process.exitValue() == 0;
  }
}
