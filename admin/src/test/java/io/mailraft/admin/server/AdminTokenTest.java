package io.mailraft.admin.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.AdminTokenFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the token file in the data directory. */
class AdminTokenTest {
  @TempDir Path data;

  @Test
  void each_start_writes_a_new_private_token_file_and_a_stop_deletes_it() throws Exception {
    Path file = AdminTokenFiles.inDataDirectory(data);
    AdminToken first = AdminToken.create(data);
    String text = Files.readString(file).strip();
    assertThat(first.matches("Bearer " + text)).isTrue();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");

    AdminToken second = AdminToken.create(data);
    assertThat(second.matches("Bearer " + text)).isFalse();
    first.close();
    assertThat(file).exists(); // The file belongs to the second node.
    second.close();
    assertThat(file).doesNotExist();
  }
}
