package io.mailraft.security.join;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class PeerCertificateNoticeTest {
  private static final Instant END = Instant.parse("2026-03-31T00:00:00Z");

  @Test
  void the_last_month_and_the_end_of_a_certificate_are_noticed() {
    assertThat(PeerCertificateNotice.of(END, END.minus(Duration.ofDays(31)))).isEmpty();
    assertThat(PeerCertificateNotice.of(END, END.minus(Duration.ofDays(29))))
        .hasValueSatisfying(text -> assertThat(text).contains("expires at 2026-03-31T00:00:00Z"));
    assertThat(PeerCertificateNotice.of(END, END))
        .hasValueSatisfying(text -> assertThat(text).contains("expired at 2026-03-31T00:00:00Z"));
  }
}
