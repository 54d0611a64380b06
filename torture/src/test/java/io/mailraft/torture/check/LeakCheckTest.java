package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeakCheckTest {
  @Test
  void data_files_count_only_if_they_are_deleted_or_open_twice(@TempDir Path descriptors)
      throws IOException {
    List<String> targets =
        List.of(
            "/db/1.sst",
            "/db/2.blob",
            "/db/3.sst",
            "/db/3.sst",
            "/db/4.sst (deleted)",
            "/db.old/LOCK",
            "socket:[1]",
            "socket:[2]");
    for (int number = 0; number < targets.size(); number++) {
      Files.createSymbolicLink(
          descriptors.resolve(String.valueOf(number)), Path.of(targets.get(number)));
    }

    assertThat(LeakCheck.openFiles(descriptors))
        .isEqualTo(Map.of("sst", 1, "sst (deleted)", 1, "other", 1, "socket", 2));
  }
}
