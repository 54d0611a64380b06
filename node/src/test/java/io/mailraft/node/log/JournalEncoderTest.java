package io.mailraft.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalEncoderTest {
  @Test
  void each_line_of_an_event_has_its_priority() {
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger("test"),
            Level.WARN,
            "failed",
            new IOException("cause"),
            null);
    assertThat(new String(new JournalEncoder(new TextEncoder()).encode(event), UTF_8).lines())
        .hasSizeGreaterThan(2)
        .allMatch(line -> line.startsWith("<4>"));
  }

  @Test
  void an_inherited_variable_for_another_file_is_ignored(@TempDir Path directory)
      throws IOException {
    String stream =
        Files.getAttribute(directory, "unix:dev") + ":" + Files.getAttribute(directory, "unix:ino");
    assertThat(JournalEncoder.isJournal(directory, stream)).isTrue();
    assertThat(JournalEncoder.isJournal(Files.createFile(directory.resolve("log")), stream))
        .isFalse();
  }
}
