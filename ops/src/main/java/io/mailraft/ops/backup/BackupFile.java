package io.mailraft.ops.backup;

import com.google.protobuf.ByteString;
import io.mailraft.api.BackupEncoder;
import io.mailraft.api.BackupReader;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Backup file that was read completely, and whose checksum is correct. */
public final class BackupFile {
  private static final int BATCH_BYTES = 1 << 20;

  private final Path file;
  private final Optional<BackupCipher> cipher;
  private final BackupHeader header;
  private final BackupEnd end;

  /** Hash of each batch of records, because the file can change after it was checked. */
  private final List<ByteString> hashes = new ArrayList<>();

  /**
   * Reads and checks a file.
   *
   * @throws IOException if the file is incomplete or damaged
   */
  BackupFile(Path file, Optional<BackupCipher> cipher) throws IOException {
    this.file = file;
    this.cipher = cipher;
    try (BackupReader reader = reader()) {
      this.header = reader.header();
      List<BackupRecord> batch;
      do {
        batch = batch(reader);
        hashes.add(hash(batch));
      } while (!batch.getLast().hasEnd());
      this.end = batch.getLast().getEnd();
    }
  }

  /**
   * Reads and checks a file that may be encrypted.
   *
   * @throws IOException if the file is incomplete or damaged, or does not fit the passphrase
   */
  public static BackupFile open(Path file, Optional<String> passphrase) throws IOException {
    byte[] start;
    try (InputStream in = Files.newInputStream(file)) {
      start = in.readNBytes(BackupCipher.HEADER_BYTES);
    }
    if (BackupCipher.isEncrypted(start) != passphrase.isPresent()) {
      // Otherwise somebody could put a file of their own in the place of an encrypted one.
      throw new IOException(
          passphrase.isPresent()
              ? file
                  + " is not an encrypted backup; if that is expected, restore it without a passphrase"
              : file + " is encrypted; give its passphrase with " + PassphraseOptions.SOURCES);
    }
    if (passphrase.isEmpty()) {
      return new BackupFile(file, Optional.empty());
    }
    try {
      return new BackupFile(file, Optional.of(BackupCipher.of(start, passphrase.get())));
    } catch (BackupCipher.WrongPassphraseException _) {
      // The keys of some stored backups include the byte order mark of their passphrase file.
      String marked = TextFiles.MARK + passphrase.get();
      return new BackupFile(file, Optional.of(BackupCipher.of(start, marked)));
    }
  }

  private BackupReader reader() throws IOException {
    InputStream in = Files.newInputStream(file);
    return new BackupReader(file, cipher.map(used -> used.decrypt(in)).orElse(in));
  }

  private static List<BackupRecord> batch(BackupReader reader) throws IOException {
    List<BackupRecord> batch = new ArrayList<>();
    long bytes = 0;
    do {
      batch.add(reader.next());
      bytes += batch.getLast().getSerializedSize() + Integer.BYTES;
    } while (!batch.getLast().hasEnd() && bytes < BATCH_BYTES);
    return batch;
  }

  private static ByteString hash(List<BackupRecord> batch) {
    MessageDigest hash = BackupEncoder.sha256();
    batch.forEach(record -> hash.update(BackupEncoder.sha256().digest(record.toByteArray())));
    return ByteString.copyFrom(hash.digest());
  }

  public BackupHeader header() {
    return header;
  }

  public BackupEnd end() {
    return end;
  }

  boolean isEncrypted() {
    return cipher.isPresent();
  }

  /**
   * Returns the keys for secrets that the file contains. Those of an unencrypted file do not count:
   * a forger could otherwise add the key that authenticates the forgery.
   */
  public List<ByteString> keys() {
    return isEncrypted() ? end.getKeysList() : List.of();
  }

  /** Returns whether the file contains its own key, and that of each of its secrets. */
  boolean isSelfContained() {
    return keys().size()
        == Stream.concat(Stream.of(header.getSecretsKey()), end.getSecretsKeysList().stream())
            .distinct()
            .count();
  }

  /** Receiver of records. */
  public interface BatchConsumer {
    void accept(List<BackupRecord> batch) throws AdminException, IOException;
  }

  /**
   * Reads the records after the header again, including the last one.
   *
   * @throws IOException if they differ from those that were checked; the receiver gets none of
   *     these
   */
  public void read(BatchConsumer receiver) throws IOException, AdminException {
    try (BackupReader reader = reader()) {
      var _ = reader.header();
      for (ByteString expected : hashes) {
        List<BackupRecord> batch = batch(reader);
        if (!hash(batch).equals(expected)) {
          throw new IOException(file + " was changed while it was read");
        }
        receiver.accept(batch);
      }
    }
  }
}
