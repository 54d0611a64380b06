package io.mailraft.admin;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.api.admin.BeginRestoreRequest;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.EntryChange;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Keys for secrets of one call of a restore: those of this node, and those that came with the
 * backup. The latter are never stored. Their secrets are encrypted again with the key of this
 * cluster, so no key file changes, and nothing is left of a refused or interrupted restore.
 */
final class RestoreKeys {
  private final SecretsKey own;
  private final Optional<SecretsKey> included;

  /**
   * @throws IllegalArgumentException if the included keys are malformed
   */
  RestoreKeys(SecretsKey own, List<ByteString> included) {
    this.own = own;
    this.included = SecretsKey.imported(Path.of("backup"), included);
  }

  private Optional<SecretsKey> find(String fingerprint) {
    return included
        .filter(keys -> keys.has(fingerprint))
        .or(() -> Optional.of(own).filter(keys -> keys.has(fingerprint)));
  }

  /** Checks that a backup is authentic, and that all nodes will be able to read its secrets. */
  void check(
      BeginRestoreRequest request,
      BackupHeader header,
      BackupEnd end,
      SecretsKeyAgreement agreement) {
    String signer = header.getSecretsKey();
    Optional<Boolean> isAuthentic =
        find(signer).flatMap(key -> BackupContent.isAuthentic(key, header, end));
    if (!isAuthentic.orElse(true)) {
      throw refusal(
          "the backup is not authentic: it was changed after it was written; use another one");
    }
    if (signer.isEmpty() && !request.getUnverified()) {
      throw refusal(
          "the backup was written without the key for secrets, so it cannot be authenticated; if the file was kept safe, restore with --unverified");
    }
    if (isAuthentic.isEmpty() && !request.getUnverified()) {
      throw missingKey(
          "the check that nobody has changed the backup needs",
          signer,
          header,
          "--unverified and --without-secrets");
    }
    List<String> needed = request.getWithoutSecrets() ? List.of() : end.getSecretsKeysList();
    for (String fingerprint : needed) {
      if (find(fingerprint).isEmpty()) {
        throw missingKey(
            "the secrets and DKIM keys in the backup need",
            fingerprint,
            header,
            "--without-secrets");
      }
    }
    if (own.has(signer) && !signer.equals(own.fingerprint()) && !request.getOldKey()) {
      throw refusal(
          ("the backup is authenticated with the key %s, which was replaced since, and anyone with"
                  + " this key can forge such a file. If the file is from before the rotation and was kept safe,"
                  + " restore with --old-key")
              .formatted(signer));
    }
    if (included.isPresent() && !needed.isEmpty()) {
      agreement
          .problem()
          .ifPresent(problem -> {
            throw refusal("this cluster cannot store the secrets of the backup: " + problem);
          });
    }
  }

  private StatusRuntimeException missingKey(
      String need, String fingerprint, BackupHeader header, String options) {
    return refusal(
        ("%s the key %s, but this node has the key %s. Stop the node, replace %s by your copy of the file %s of the former node"
                + " %s, and start the node. If this file is lost, restore with %s")
            .formatted(
                need,
                fingerprint,
                own.fingerprint(),
                own.file().toAbsolutePath(),
                header.getSecretsKeyFile(),
                header.getNode(),
                options));
  }

  private static StatusRuntimeException refusal(String text) {
    return Status.FAILED_PRECONDITION.withDescription(text).asRuntimeException();
  }

  /**
   * Returns a record as this cluster can store it: without keys, and with secrets that it can read.
   *
   * @param withSecrets false if the restore omits the secrets
   */
  BackupRecord convert(BackupRecord record, boolean withSecrets) {
    if (record.hasEnd()) {
      return record.toBuilder().setEnd(record.getEnd().toBuilder().clearKeys()).build();
    }
    if (!withSecrets || !record.getChange().hasWriteEntries()) {
      return record;
    }
    BackupRecord.Builder converted = record.toBuilder();
    converted
        .getChangeBuilder()
        .getWriteEntriesBuilder()
        .clearChanges()
        .addAllChanges(
            record.getChange().getWriteEntries().getChangesList().stream()
                .map(this::convert)
                .toList());
    return converted.build();
  }

  private EntryChange convert(EntryChange entry) {
    return SealedEntries.keyOf(entry)
        .map(fingerprint ->
            find(fingerprint)
                .orElseThrow(() ->
                    refusal(
                        "the secrets of the backup need the key %s; give the keys of the backup in each call"
                            .formatted(fingerprint))))
        .map(key -> SealedEntries.sealAgain(entry, key, own))
        .orElse(entry);
  }
}
