package io.mailraft.delivery.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class PendingHandshakeLimitTest {
  @Test
  void ipv6_addresses_count_by_their_network() {
    PendingHandshakeLimit limit = new PendingHandshakeLimit();
    PendingHandshakeLimit.Entry first =
        limit.enter(InetAddress.ofLiteral("2001:db8:0:1::1")).orElseThrow();
    assertThat(limit.enter(InetAddress.ofLiteral("2001:db8:0:1:2::1"))).isPresent();
    assertThat(limit.enter(InetAddress.ofLiteral("2001:db8:0:1:ffff::9"))).isEmpty();
    assertThat(limit.enter(InetAddress.ofLiteral("2001:db8:0:2::1"))).isPresent();
    first.end(true);
    for (int i = 0; i < 10; i++) {
      assertThat(limit.enter(InetAddress.ofLiteral("2001:db8:0:1::1"))).isPresent();
    }
  }

  @Test
  void i13_silent_addresses_do_not_block_a_host_in_their_network_that_answers() {
    PendingHandshakeLimit limit = new PendingHandshakeLimit();
    InetAddress host = InetAddress.ofLiteral("2001:db8::25");
    limit.enter(host).orElseThrow().end(true);
    limit.enter(InetAddress.ofLiteral("2001:db8::1")).orElseThrow().end(false);
    assertThat(limit.enter(InetAddress.ofLiteral("2001:db8::2"))).isPresent();
    assertThat(limit.enter(InetAddress.ofLiteral("2001:db8::3"))).isPresent();
    assertThat(limit.enter(host)).isPresent();
  }
}
