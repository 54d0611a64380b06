package io.mailraft.ops.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.Baseline;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupFileTest {
  @TempDir private Path directory;

  private void assertRefused(String content, String reason) throws Exception {
    Path file = Files.writeString(directory.resolve("backup"), content);
    assertThatThrownBy(() -> BackupFile.open(file, Optional.empty()))
        .hasMessageStartingWith(file + reason);
  }

  @Test
  void a_backup_of_another_baseline_is_refused() throws Exception {
    assertRefused(
        "mailraft backup " + (Baseline.NUMBER - 1) + "\nrecords",
        " was written by an earlier build of Mailraft, whose formats this build cannot read"
            + " (baseline %d instead of %d); restore it with the build that wrote it"
                .formatted(Baseline.NUMBER - 1, Baseline.NUMBER));
    assertRefused(
        "mailraft backup " + (Baseline.NUMBER + 1) + "\n", " was written by a later build");
    assertRefused("mailraft backup x\n", " is not a backup");
    assertRefused("", " is not a backup");
  }

  @Test
  void a_key_that_includes_the_byte_order_mark_of_its_passphrase_file_is_found() throws Exception {
    Path file = directory.resolve("backup");
    try (OutputStream out = Files.newOutputStream(file);
        OutputStream plain = BackupCipher.create("\uFEFFcorrect horse").encrypt(out)) {
      plain.write('x');
    }
    // This message needs the decrypted content.
    assertThatThrownBy(() -> BackupFile.open(file, Optional.of("correct horse")))
        .hasMessageStartingWith(file + " is not a backup");
  }
}
