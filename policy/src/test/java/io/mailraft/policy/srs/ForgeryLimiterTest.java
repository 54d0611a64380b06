package io.mailraft.policy.srs;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

/** Limits of guesses at signed addresses. */
final class ForgeryLimiterTest {
  private long nanos;
  private final ForgeryLimiter limiter = new ForgeryLimiter(() -> nanos);

  @Test
  void a_network_is_blocked_until_the_window_ends() {
    InetAddress client = InetAddress.ofLiteral("2001:db8::ffff");
    for (int i = 0; i < ForgeryLimiter.PER_NETWORK_MAX; i++) {
      assertThat(limiter.admitsShortHash(client)).isTrue();
      limiter.count(InetAddress.ofLiteral("2001:db8::" + i));
    }
    assertThat(limiter.isBlocked(client)).isTrue();
    assertThat(limiter.admitsShortHash(client)).isFalse();
    assertThat(limiter.admitsShortHash(InetAddress.ofLiteral("2001:db8:0:1::1"))).isTrue();
    nanos += ForgeryLimiter.WINDOW.toNanos();
    assertThat(limiter.admitsShortHash(client)).isTrue();
  }

  @Test
  void the_limit_of_the_node_stops_guesses_from_many_networks_and_no_other_client() {
    int guesses = 0;
    for (int i = 0; i < 5_000; i++) {
      InetAddress client = InetAddress.ofLiteral("2001:db8:" + i + "::1");
      if (limiter.admitsShortHash(client)) {
        limiter.count(client);
        guesses++;
      }
    }
    assertThat(guesses).isEqualTo(ForgeryLimiter.TOTAL_MAX);
    assertThat(limiter.admitsShortHash(InetAddress.ofLiteral("192.0.2.1"))).isTrue();
  }
}
