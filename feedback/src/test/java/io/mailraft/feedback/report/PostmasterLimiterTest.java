package io.mailraft.feedback.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PostmasterLimiterTest {
  private final AtomicLong nanos = new AtomicLong();
  private final PostmasterLimiter limiter = new PostmasterLimiter(nanos::get);

  private int admitted(String client, int messages) {
    int admitted = 0;
    for (int i = 0; i < messages; i++) {
      admitted += limiter.admit(InetAddress.ofLiteral(client)) ? 1 : 0;
    }
    return admitted;
  }

  @Test
  void a_client_and_all_clients_together_are_limited_for_an_hour() {
    assertThat(admitted("192.0.2.1", 200)).isEqualTo(PostmasterLimiter.PER_CLIENT_MAX);
    assertThat(admitted("2001:db8::1", 60) + admitted("2001:db8::2", 60))
        .isEqualTo(PostmasterLimiter.PER_CLIENT_MAX);
    int all = 2 * PostmasterLimiter.PER_CLIENT_MAX;
    for (int i = 0; i < 10; i++) {
      all += admitted("198.51.100." + i, 200);
    }
    assertThat(all).isEqualTo(PostmasterLimiter.TOTAL_MAX);
    nanos.addAndGet(Duration.ofMinutes(59).toNanos());
    assertThat(admitted("192.0.2.9", 1)).isZero();
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(admitted("192.0.2.1", 200)).isEqualTo(PostmasterLimiter.PER_CLIENT_MAX);
  }
}
