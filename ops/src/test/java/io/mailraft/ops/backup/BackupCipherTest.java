package io.mailraft.ops.backup;

import static io.mailraft.ops.backup.BackupCipher.HEADER_BYTES;
import static io.mailraft.ops.backup.BackupCipher.SEGMENT_BYTES;
import static io.mailraft.ops.backup.BackupCipher.TAG_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import io.mailraft.api.BackupEncoder;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupCipherTest {
  private static final String PASSPHRASE = "correct horse battery";
  private static final BackupCipher CIPHER = BackupCipher.create(PASSPHRASE);
  private static final int SEALED_BYTES = SEGMENT_BYTES + TAG_BYTES;

  private static byte[] content(int length) {
    byte[] content = new byte[length];
    new Random(length).nextBytes(content);
    return content;
  }

  private static byte[] encrypt(byte[] content) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (OutputStream out = CIPHER.encrypt(file)) {
      out.write(content);
    }
    return file.toByteArray();
  }

  private static byte[] decrypt(byte[] file) throws IOException {
    try (InputStream in = CIPHER.decrypt(new ByteArrayInputStream(file))) {
      return in.readAllBytes();
    }
  }

  @Test
  void content_of_each_length_is_decrypted() throws Exception {
    for (int length :
        List.of(0, 1, SEGMENT_BYTES - 1, SEGMENT_BYTES, SEGMENT_BYTES + 1, 3 * SEGMENT_BYTES)) {
      assertThat(decrypt(encrypt(content(length)))).isEqualTo(content(length));
    }
  }

  @Test
  void a_changed_shortened_extended_or_reordered_file_is_refused() throws Exception {
    byte[] file = encrypt(content(2 * SEGMENT_BYTES + 100));
    List<byte[]> damaged = new ArrayList<>();
    for (int border :
        List.of(HEADER_BYTES, HEADER_BYTES + SEALED_BYTES, HEADER_BYTES + 2 * SEALED_BYTES)) {
      for (int distance : List.of(-1, 0, 1, TAG_BYTES)) {
        damaged.add(Arrays.copyOf(file, border + distance));
        byte[] changed = file.clone();
        changed[border + distance] ^= 1;
        damaged.add(changed);
      }
    }
    damaged.add(Arrays.copyOf(file, file.length + 1));
    byte[] swapped = file.clone();
    System.arraycopy(file, HEADER_BYTES, swapped, HEADER_BYTES + SEALED_BYTES, SEALED_BYTES);
    System.arraycopy(file, HEADER_BYTES + SEALED_BYTES, swapped, HEADER_BYTES, SEALED_BYTES);
    damaged.add(swapped);
    damaged.forEach(each -> assertThatIOException().isThrownBy(() -> decrypt(each)));
  }

  @Test
  void i13_a_file_cannot_demand_any_number_of_iterations() throws Exception {
    for (int iterations : List.of(Integer.MAX_VALUE, 1, -1)) {
      byte[] header = Arrays.copyOf(encrypt(content(0)), HEADER_BYTES);
      ByteBuffer.wrap(header).putInt("mailraft encrypted backup 1\n".length(), iterations);
      assertThatIOException()
          .isThrownBy(() -> BackupCipher.of(header, PASSPHRASE))
          .withMessageContaining(iterations + " iterations");
    }
  }

  private static byte[] backup(String document) {
    BackupEncoder encoder = new BackupEncoder();
    encoder.add(BackupRecord.newBuilder().setHeader(BackupHeader.newBuilder().setId("1")).build());
    Record.Builder change =
        Record.newBuilder().setSetDocument(SetDocument.newBuilder().setYaml(document));
    encoder.add(BackupRecord.newBuilder().setChange(change).build());
    encoder.end(BackupEnd.getDefaultInstance(), _ -> ByteString.EMPTY);
    return encoder.take().toByteArray();
  }

  @Test
  void a_file_that_is_replaced_after_its_check_is_not_restored(@TempDir Path directory)
      throws Exception {
    Path file = Files.write(directory.resolve("backup"), backup("checked"));
    BackupFile checked = BackupFile.open(file, Optional.empty());
    Files.write(file, backup("forged"));
    List<BackupRecord> restored = new ArrayList<>();
    assertThatIOException()
        .isThrownBy(() -> checked.read(restored::addAll))
        .withMessageContaining("was changed while it was read");
    assertThat(restored).isEmpty();
  }
}
