package io.mailraft.ops.backup;

import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.CreateBackupRequest;
import io.mailraft.api.admin.RecordBackupRequest;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes a backup of the cluster to a file. */
@Command(
    name = "backup",
    description = {
      "Writes the state of the cluster to a file, while the cluster works: the cluster document with"
          + " its versions, accounts, secrets, DKIM keys, the suppression list, suspensions and the"
          + " audit log. With --queue, also the queued messages with their content.",
      "With a passphrase, the whole file is encrypted and contains the key for secrets: the file and the passphrase are enough for a restore."
          + " Without one, only the secrets are encrypted, and a restore also needs their key, which is in a file of each node.",
      "Exit status: 0; 1 if the file cannot be written, or lacks something that --data-dir cannot read; 2 if the command line is wrong; 3 if the"
          + " node cannot be reached, or reaches no majority."
    })
public final class BackupCommand extends AdminCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  @Parameters(
      index = "0",
      paramLabel = "FILE|DIR",
      description =
          "New file, or a directory in which the file gets a name with the time. Only its owner can"
              + " read it.")
  private Path target = Path.of("");

  @Option(names = "--queue", description = "Includes queued messages with their content.")
  private boolean queue;

  @Option(
      names = "--force",
      description =
          "Writes the backup even if the node reaches no majority. It can then lack confirmed changes.")
  private boolean force;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description =
          "Reads this data directory of a stopped node, with its mail. Needs no other node, changes no file, and reports what it cannot read. -c or -d selects the settings of that node.")
  private Optional<Path> dataDirectory = Optional.empty();

  @Mixin private PassphraseOptions passphrase = new PassphraseOptions();

  @Override
  public Integer call() throws AdminException {
    refuseJson();
    Instant now = Instant.now(); // Wall clock: people find a backup by the time in its name.
    Path file =
        Files.isDirectory(target)
            ? target.resolve("mailraft-" + TIME.format(now) + ".backup")
            : target;
    Optional<BackupCipher> cipher = passphrase.forWriting().map(BackupCipher::create);
    try {
      BackupFile backup = write(file.toAbsolutePath(), cipher);
      print(file, backup);
      if (dataDirectory.isEmpty() && backup.header().getOutdated().isEmpty()) {
        record();
      }
      return backup.end().getUnreadable() == 0 ? 0 : ExitStatus.FAILED;
    } catch (FileAlreadyExistsException e) {
      err().println("mailraft: " + file + " exists; choose another name");
      return ExitStatus.FAILED;
    } catch (IOException e) {
      err().println("mailraft: no backup written to " + file + ": " + FileErrors.text(e));
      return ExitStatus.FAILED;
    }
  }

  /** Only this command knows that the file is on the disk. A failure leaves the backup valid. */
  private void record() {
    try {
      var _ = rpc(BackupsGrpc.getRecordBackupMethod(), RecordBackupRequest.getDefaultInstance());
    } catch (AdminException e) {
      err()
          .println(
              "mailraft: warning: the backup is complete, but the cluster has not recorded its time: "
                  + ConsoleText.printable(String.valueOf(e.getMessage())));
    }
  }

  /** Writes to a temporary file first, so that the file is complete whenever it exists. */
  private BackupFile write(Path file, Optional<BackupCipher> cipher)
      throws AdminException, IOException {
    if (Files.exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Path directory = Objects.requireNonNull(file.getParent());
    Path temporary = Files.createTempFile(directory, ".mailraft-", ".partial"); // has mode 0600
    temporary.toFile().deleteOnExit(); // if the command is interrupted
    try {
      try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
        OutputStream out = Channels.newOutputStream(channel);
        if (cipher.isPresent()) {
          try (OutputStream encrypting = cipher.get().encrypt(out)) {
            fetch(encrypting, true);
          }
        } else {
          fetch(out, false);
        }
        channel.force(true);
      }
      BackupFile checked = new BackupFile(temporary, cipher);
      Files.move(temporary, file);
      DurableFiles.sync(directory);
      return checked;
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private void fetch(OutputStream out, boolean withKeys) throws AdminException, IOException {
    if (dataDirectory.isPresent()) {
      readStoppedNode(dataDirectory.get(), out, withKeys);
      return;
    }
    CreateBackupRequest request =
        CreateBackupRequest.newBuilder()
            .setAuthor(CurrentUser.name())
            .setQueue(queue)
            .setForce(force)
            .setWithKeys(withKeys)
            .build();
    client().stream(
        BackupsGrpc.getCreateBackupMethod(), request, part -> part.getContent().writeTo(out));
  }

  private void readStoppedNode(Path data, OutputStream out, boolean withKeys) throws IOException {
    ProcessBuilder reader = NodeProgram.of(this, "read-data");
    if (withKeys) {
      reader.command().add("--with-keys");
    }
    reader
        .environment()
        .put(
            "MAILRAFT_CONFIG_NODE_DATADIR",
            "'" + data.toAbsolutePath().toString().replace("'", "''") + "'");
    Process process = reader.start();
    try (InputStream content = process.getInputStream()) {
      content.transferTo(out);
    }
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException("cannot read " + data);
    }
  }

  /** Prints a warning if a backup was written without a majority, or from damaged data. */
  static void warnIfIncomplete(BackupHeader header, BackupEnd end, PrintWriter err) {
    if (end.getUnreadable() > 0) {
      err.println(
          "mailraft: warning: the backup can be INCOMPLETE; parts that could not be read: "
              + end.getUnreadable());
    }
    if (!header.getOutdated().isEmpty()) {
      err.println(
          "mailraft: warning: the backup can lack confirmed changes: "
              + ConsoleText.printable(header.getOutdated()));
    }
  }

  private String missingKeyCause(BackupFile backup) {
    if (!backup.keys().isEmpty()) {
      return "some of them were encrypted with a key that is not in "
          + backup.header().getSecretsKeyFile();
    }
    return dataDirectory.isPresent()
        ? "its file cannot be read"
        : "node %s has the older version %s; upgrade it"
            .formatted(backup.header().getNode(), backup.header().getVersion());
  }

  private void print(Path file, BackupFile backup) throws IOException {
    BackupHeader header = backup.header();
    BackupEnd end = backup.end();
    PrintWriter out = out();
    out.println(
        "%s: %d bytes, %d versions of the cluster document, %d entries, %s"
            .formatted(
                file,
                Files.size(file),
                end.getDocuments(),
                end.getEntries(),
                header.getQueue()
                    ? end.getMessages() + " messages"
                    : "no messages (--queue includes them)"));
    if (backup.isSelfContained()) {
      out.println(
          "The backup contains the key for secrets. A restore needs only its passphrase; keep a copy of that in another place.");
    } else {
      out.println(
          "A restore needs the key in %s on node %s. Keep a copy of this file in another place."
              .formatted(header.getSecretsKeyFile(), header.getNode()));
      if (backup.isEncrypted()) {
        err()
            .println(
                "mailraft: warning: the backup lacks a key for its secrets, because "
                    + missingKeyCause(backup));
      }
    }
    warnIfIncomplete(header, end, err());
    if (!backup.isEncrypted()) {
      err()
          .println(
              "mailraft: warning: the backup is not encrypted, so whoever gets the file can read %sthe cluster document, the suppression list and the hashes of passwords; use %s"
                  .formatted(
                      header.getQueue() ? "the queued mail, " : "", PassphraseOptions.SOURCES));
    }
  }
}
