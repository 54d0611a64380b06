package io.mailraft.runtime.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileErrorsTest {
  @Test
  void a_failure_that_names_only_its_file_gets_a_reason(@TempDir Path directory) {
    Path missing = directory.resolve("missing");

    assertThat(FileErrors.text(catchIOException(() -> Files.readString(missing))))
        .isEqualTo(missing + ": no such file or directory");
    assertThat(FileErrors.text(catchIOException(() -> Files.createFile(directory))))
        .isEqualTo(directory + ": file exists");
  }

  @Test
  void a_failure_with_a_reason_keeps_its_message() {
    assertThat(FileErrors.text(new NoSuchFileException("a", null, "deleted")))
        .isEqualTo("a: deleted");
    assertThat(FileErrors.text(new IOException("disk full"))).isEqualTo("disk full");
  }
}
