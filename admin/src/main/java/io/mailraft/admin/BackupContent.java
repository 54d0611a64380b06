package io.mailraft.admin;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.mailraft.api.BackupEncoder;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.config.MailraftConfig;
import io.mailraft.queue.recovery.BackupWriter;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Content of a backup file, which is authenticated and passed on in parts. Not thread-safe. */
public final class BackupContent implements BackupWriter.Output {
  private static final int PART_BYTES = 256 << 10;

  /** Receiver of the parts. It can block. */
  public interface Parts {
    void accept(ByteString part) throws IOException, InterruptedException;
  }

  private final BackupEncoder encoder = new BackupEncoder();
  private final Set<String> secretsKeys = new TreeSet<>();
  private final BackupHeader.Builder header;
  private final Optional<SecretsKey> key;
  private final boolean withKeys;
  private final Parts parts;

  /**
   * @param version version of this program
   * @param key authenticates the backup; empty if it is lost
   * @param withKeys whether the content includes the keys that a restore needs
   */
  public BackupContent(
      MailraftConfig config,
      String version,
      long nowMillis,
      Optional<SecretsKey> key,
      boolean withKeys,
      Parts parts) {
    this.withKeys = withKeys;
    this.key = key;
    this.parts = parts;
    this.header =
        BackupHeader.newBuilder()
            .setId(UUID.randomUUID().toString())
            .setCluster(config.cluster().name())
            .setNode(config.node().id())
            .setVersion(version)
            .setCreatedMillis(nowMillis)
            .setSecretsKey(key.map(SecretsKey::fingerprint).orElse(""))
            .setSecretsKeyFile(
                key.map(SecretsKey::file)
                    .orElseGet(config::secretsKeyFile)
                    .toAbsolutePath()
                    .toString());
  }

  /** Returns the header, which the caller completes before {@link #begin}. */
  public BackupHeader.Builder header() {
    return header;
  }

  @Override
  public void begin() {
    encoder.add(BackupRecord.newBuilder().setHeader(header).build());
  }

  @Override
  public void add(Record record) throws IOException, InterruptedException {
    for (EntryChange entry : record.getWriteEntries().getChangesList()) {
      SealedEntries.keyOf(entry).ifPresent(secretsKeys::add);
    }
    encoder.add(BackupRecord.newBuilder().setChange(record).build());
    if (encoder.size() >= PART_BYTES) {
      parts.accept(encoder.take());
    }
  }

  /** Passes on the last part. */
  public void end(BackupEnd end) throws IOException, InterruptedException {
    BackupEnd.Builder last = end.toBuilder().addAllSecretsKeys(secretsKeys);
    if (withKeys && key.isPresent()) {
      last.addAllKeys(key.get().export(Sets.union(secretsKeys, Set.of(header.getSecretsKey()))));
    }
    encoder.end(
        last.build(),
        hashed ->
            key.map(used ->
                    ByteString.copyFrom(mac(used, header.getSecretsKey(), hashed).orElseThrow()))
                .orElse(ByteString.EMPTY));
    parts.accept(encoder.take());
  }

  /** Returns whether a backup is as its node has written it; empty if its key is missing. */
  public static Optional<Boolean> isAuthentic(SecretsKey key, BackupHeader header, BackupEnd end) {
    return mac(key, header.getSecretsKey(), end)
        .map(mac -> MessageDigest.isEqual(mac, end.getMac().toByteArray()));
  }

  /**
   * Returns the authentication code of a backup; empty if this node lacks the key.
   *
   * @param end has the hash of all other records
   */
  private static Optional<byte[]> mac(SecretsKey key, String fingerprint, BackupEnd end) {
    return key.mac(
        fingerprint, "mailraft backup", end.toBuilder().clearMac().build().toByteArray());
  }
}
