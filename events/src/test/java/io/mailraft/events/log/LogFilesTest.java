package io.mailraft.events.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.link.LogAnswer;
import io.mailraft.api.link.LogQuestion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files of the delivery log, and the search in them. */
class LogFilesTest {
  private static final Duration KEEP = Duration.ofDays(30);

  @TempDir private Path directory;
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final AddressHashes hashes = new AddressHashes(new byte[32]);

  private static String line(String id, String recipient) {
    return "{\"id\":\"%s\",\"time\":\"2030-01-31T10:00:00Z\",\"recipient\":\"%s\",\"messageId\":\"<%s@example.com>\"}"
        .formatted(id, recipient, id);
  }

  private void write(String text) throws IOException {
    try (LogFiles files = new LogFiles(directory, now::get)) {
      files.repair();
      files.append(text.getBytes(UTF_8));
    }
  }

  private LogAnswer find(String text, int limit) throws Exception {
    return new LogSearch(new LogFiles(directory, now::get), () -> Optional.of(hashes), () -> 0)
        .find(LogQuestion.newBuilder().setText(text).setLimit(limit).build());
  }

  private List<Path> paths() throws IOException {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.sorted().toList();
    }
  }

  @Test
  void a_line_that_a_crash_has_cut_is_removed() throws Exception {
    write(line("1", "ada@example.net") + "\n{\"id\":\"2\",\"recipient\":\"ada@example.net");
    assertThat(find("ada@example.net", 10).getLinesList()).hasSize(1);
    write(line("2", "ada@example.net") + "\n");
    assertThat(paths()).hasSize(2);
    assertThat(Files.readString(paths().getFirst())).isEqualTo(line("1", "ada@example.net") + "\n");
  }

  @Test
  void a_damaged_file_does_not_hide_the_older_ones() throws Exception {
    write(line("1", "ada@example.net") + "\n");
    Files.writeString(directory.resolve("deliveries-29990101T000000.000Z.jsonl.gz"), "no gzip");
    LogAnswer answer = find("ada@example.net", 10);
    assertThat(answer.getLinesList()).hasSize(1);
    assertThat(answer.getDamaged()).isTrue();
  }

  @Test
  void i16_lines_in_a_deleted_file_are_not_confirmed() throws Exception {
    try (LogFiles files = new LogFiles(directory, now::get)) {
      byte[] line = (line("1", "ada@example.net") + "\n").getBytes(UTF_8);
      files.append(line);
      Files.delete(paths().getFirst());
      assertThatThrownBy(files::sync).hasMessageContaining("was deleted");
      files.append(line);
      files.sync();
    }
    assertThat(find("ada@example.net", 10).getLinesList()).hasSize(1);
  }

  @Test
  void files_are_compressed_searched_and_deleted() throws Exception {
    write(line("1", "Ada@example.net") + "\n" + line("2", "nada@example.net") + "\n");
    write(line("3", hashes.address("ada@example.net")) + "\n");
    LogFiles files = new LogFiles(directory, now::get);
    now.updateAndGet(time -> time.plus(Duration.ofDays(1)));
    assertThat(files.tidy(KEEP, Long.MAX_VALUE)).isZero();
    assertThat(paths()).hasSize(2).allMatch(path -> path.toString().endsWith(".jsonl.gz"));

    assertThat(find("ADA@example.net", 10).getLinesList())
        .containsExactly(
            line("1", "Ada@example.net"), line("3", hashes.address("ada@example.net")));
    assertThat(find("2@example.com", 10).getLinesList())
        .containsExactly(line("2", "nada@example.net"));
    LogAnswer newest = find("ada@example.net", 1);
    assertThat(newest.getLinesList()).singleElement().asString().contains("<3@");
    assertThat(newest.getTruncated()).isTrue();

    assertThat(files.tidy(KEEP, Files.size(paths().getLast())))
        .as("deleted for their size")
        .isEqualTo(1);
    assertThat(find("ada@example.net", 10).getLinesList())
        .singleElement()
        .asString()
        .contains("<3@");
    now.updateAndGet(time -> time.plus(KEEP));
    assertThat(files.tidy(KEEP, Long.MAX_VALUE)).isZero();
    assertThat(paths()).isEmpty();
  }

  @Test
  void a_burst_of_lines_counts_with_its_compressed_size() throws Exception {
    int bytesMax = 100_000;
    write(line("1", "ada@example.net") + "\n");
    write((line("2", "bob@example.net") + "\n").repeat(10_000));
    LogFiles files = new LogFiles(directory, now::get);
    assertThat(files.tidy(KEEP, bytesMax)).as("deleted before the compression").isZero();
    now.updateAndGet(time -> time.plus(Duration.ofHours(1)));
    assertThat(files.tidy(KEEP, bytesMax)).as("deleted when the compression is due").isZero();
    assertThat(find("ada@example.net", 10).getLinesList()).hasSize(1);
  }

  @Test
  void files_are_deleted_even_if_none_can_be_compressed() throws Exception {
    write(line("1", "ada@example.net") + "\n");
    Path file = paths().getFirst();
    Files.createDirectories(directory.resolve("compressing.tmp/obstacle"));
    now.updateAndGet(time -> time.plus(Duration.ofHours(1)));
    assertThatThrownBy(() -> new LogFiles(directory, now::get).tidy(KEEP, 1))
        .isInstanceOf(IOException.class);
    assertThat(file).doesNotExist();
  }

  @Test
  void a_file_ends_at_its_size_and_with_the_day() throws Exception {
    try (LogFiles files = new LogFiles(directory, now::get)) {
      files.append(("x".repeat((int) LogFiles.FILE_BYTES) + "\n").getBytes(UTF_8));
      files.append("a\n".getBytes(UTF_8));
      files.append("b\n".getBytes(UTF_8));
      now.updateAndGet(time -> time.plus(Duration.ofDays(1)));
      files.append("c\n".getBytes(UTF_8));
    }
    assertThat(paths()).hasSize(3);
    assertThat(Files.readString(paths().get(1))).isEqualTo("a\nb\n");
  }

  @Test
  void i13_hashes_do_not_multiply_the_size_of_a_reply() {
    assertThat(hashes.text("550 " + "a@ ".repeat(330))).hasSizeLessThanOrEqualTo(2_000);
  }

  @Test
  void addresses_in_a_reply_are_hashed() {
    assertThat(hashes.text("550 5.1.1 <Ada@example.net>: unknown; ask 'bob@example.net'."))
        .isEqualTo(
            "550 5.1.1 <%s>: unknown; ask %s"
                .formatted(hashes.address("ada@example.net"), hashes.address("bob@example.net")))
        .doesNotContainIgnoringCase("ada@", "bob@");
    assertThat(
            hashes.text(
                "550 <\"ada, l\"@example.net> see https://example.net/?bob%40example.net",
                "\"ada, l\"@example.net"))
        .doesNotContain("ada,", "bob");
  }
}
