package io.mailraft.node.extract;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.Record;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.delivery.smtp.ReceivedHeader;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.recovery.BackupState;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Extraction of the mail of one backup.
 *
 * @param config settings of a node of the cluster, or the defaults
 * @param directory empty directory for the files
 * @param keyFile file with the key for secrets that the operator has named
 * @param shards numbers of the shards whose mail is written; empty for all
 */
public record MailExtraction(
    MailraftConfig config,
    Path directory,
    Optional<Path> keyFile,
    List<Integer> shards,
    InstantSource clock) {

  /**
   * Writes the files.
   *
   * @param in records, each after its length: first the end of the backup, because it has the keys,
   *     and then all records in their order
   * @param lines gets the summary
   */
  public void run(InputStream in, Consumer<String> lines, Consumer<String> warnings)
      throws IOException {
    BackupEnd end = next(in).getEnd();
    BackupHeader header = next(in).getHeader();
    Optional<SecretsKey> key =
        BackupKeys.find(header, end, keyFile, config.secretsKeyFile(), warnings);
    if (key.isEmpty() && end.getSecretsKeysCount() > 0) {
      warnings.accept(
          "the mail gets no DKIM signatures, links to unsubscribe and signed return paths, because the backup lacks the key for secrets; name a copy of %s of node %s with --key-file"
              .formatted(header.getSecretsKeyFile(), header.getNode()));
    } else if (key.isEmpty()) {
      key = Optional.of(SecretsKey.lost(config.secretsKeyFile())); // There is nothing to decrypt.
    }
    Summary summary = new Summary();
    // Not in /tmp, because the entries are as confidential as the mail.
    Path temporary = Files.createDirectory(directory.resolve(".partial"));
    try (BackupState state = new BackupState(temporary.resolve("state"))) {
      BackupRecord record = next(in);
      while (record.getChange().hasWriteEntries() || record.getChange().hasSetDocument()) {
        state.add(record.getChange());
        record = next(in);
      }
      ClusterDocumentSettings settings = settings(state.current().document(), warnings);
      ContentFile content = new ContentFile(temporary.resolve("content"));
      try (OfflineDelivery delivery =
          new OfflineDelivery(config, state, settings, key, content, clock)) {
        ReceivedHeader received = new ReceivedHeader(config.smtp().getFirst().hostname(), clock);
        MessageFiles files = new MessageFiles(directory, delivery, content, received, summary);
        for (; !record.hasEnd(); record = next(in)) {
          add(record.getChange(), content, files);
        }
      }
    } finally {
      DurableFiles.remove(temporary);
    }
    DurableFiles.syncTree(directory);
    summary.lines(directory).forEach(lines);
  }

  private static BackupRecord next(InputStream in) throws IOException {
    return Optional.ofNullable(BackupRecord.parseDelimitedFrom(in))
        .orElseThrow(() -> new IOException("the backup was not read to its end"));
  }

  private static ClusterDocumentSettings settings(
      ClusterDocument document, Consumer<String> warnings) throws IOException {
    if (document.version() == 0) {
      warnings.accept(
          "the backup has no cluster document, so the mail is not signed, and its zones are not checked");
      return ClusterDocumentSettings.NONE;
    }
    ClusterDocumentYaml.Understood understood;
    try {
      understood = ClusterDocumentYaml.understand(document.yaml(), "cluster document");
    } catch (ConfigException e) {
      throw new IOException(
          "cannot read the cluster document; use the version that wrote the backup: "
              + e.getMessage(),
          e);
    }
    if (!understood.problems().isEmpty()) {
      warnings.accept("unknown settings of the backup have no effect: " + understood.problems());
    }
    if (!understood.settings().hooks().plugins().isEmpty()) {
      warnings.accept("the plugins of the cluster are not called; they could stop or change mail");
    }
    return understood.settings();
  }

  private void add(Record record, ContentFile content, MessageFiles files) throws IOException {
    if (record.hasStoreChunk()) {
      if (isWanted(MessageId.of(record.getStoreChunk().getId()))) {
        content.add(record.getStoreChunk());
      }
    } else if (!record.hasStoreMessage()) {
      throw new IOException(
          "the backup has the record " + record.getKindCase() + " among its mail");
    } else if (isWanted(MessageId.of(record.getStoreMessage().getId()))) {
      content.complete(record.getStoreMessage());
      files.write(record.getStoreMessage());
    }
  }

  private boolean isWanted(MessageId id) {
    return shards.isEmpty() || shards.contains(id.shard());
  }
}
