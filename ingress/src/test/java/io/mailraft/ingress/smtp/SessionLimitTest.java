package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.MailraftConfig;
import io.mailraft.demo.PeerCertificate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionLimitTest {
  private static final long MIB = 1 << 20;

  @Test
  void i13_sessions_that_fill_the_buffers_of_tls_fit_a_quarter_of_the_heap(@TempDir Path directory)
      throws Exception {
    PeerCertificate made = PeerCertificate.make(directory, List.of("127.0.0.1"));
    Path file =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            "smtp: { maxConnections: 100000, tls: { certificate: '%s', key: '%s' } }"
                .formatted(made.certificate(), made.key()));
    MailraftConfig config = ConfigLoader.load(ConfigSources.of(Optional.of(file))).config();
    long sessions = SessionLimit.ofHeap(config.smtp(), config.reportListener()).of(100_000);
    long measuredBytes = 167 << 10; // Of a client without an account.
    assertThat(sessions * measuredBytes).isLessThan(Runtime.getRuntime().maxMemory() / 4);
  }

  @Test
  void settings_that_fit_the_heap_stay() {
    SessionLimit limit = new SessionLimit(512 * MIB, 2000L * SessionLimit.SESSION_BYTES);
    assertThat(limit.of(1500)).isEqualTo(1500);
    assertThat(limit.of(500)).isEqualTo(500);
  }

  @Test
  void listeners_share_what_the_heap_holds_in_proportion_to_their_settings() {
    SessionLimit limit = new SessionLimit(256 * MIB, 8000L * SessionLimit.SESSION_BYTES);
    assertThat(limit.of(6000)).isEqualTo(768);
    assertThat(limit.of(2000)).isEqualTo(256);
    assertThat(new SessionLimit(MIB, 100_001L * SessionLimit.SESSION_BYTES).of(1)).isEqualTo(1);
  }
}
