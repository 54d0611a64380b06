package io.mailraft.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Encoder that begins each line with its syslog priority, as the journal reads it (sd-daemon(3)).
 */
final class JournalEncoder extends EncoderBase<ILoggingEvent> {
  private static final byte[] NONE = new byte[0];

  private final Encoder<ILoggingEvent> lines;

  JournalEncoder(Encoder<ILoggingEvent> lines) {
    this.lines = lines;
  }

  /**
   * Returns whether a file is the connection to the journal. A process also inherits the variable
   * if its output was redirected (systemd.exec(5)).
   *
   * @param stream value of JOURNAL_STREAM: device and inode
   */
  static boolean isJournal(Path file, @Nullable String stream) {
    try {
      return stream != null
          && stream.equals(
              Files.getAttribute(file, "unix:dev") + ":" + Files.getAttribute(file, "unix:ino"));
    } catch (IOException _) {
      return false; // Without /proc, the lines have the default priority.
    }
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    String priority =
        switch (event.getLevel().toInt()) {
          case Level.ERROR_INT -> "<3>";
          case Level.WARN_INT -> "<4>";
          case Level.INFO_INT -> "<6>";
          default -> "<7>";
        };
    return new String(lines.encode(event), UTF_8)
        .lines()
        .collect(Collectors.joining("\n" + priority, priority, "\n"))
        .getBytes(UTF_8);
  }

  @Override
  public byte[] headerBytes() {
    return NONE;
  }

  @Override
  public byte[] footerBytes() {
    return NONE;
  }
}
