package io.mailraft.admin.domain.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Limits of the lookups of a check. The checked domain decides how many there are. */
@InTier(Tier.STRESS)
class ResolverLookupsTest {
  private FakeDnsServer server;
  private DnsResolver resolver;

  @BeforeEach
  void start() throws IOException {
    server = FakeDnsServer.start().address("mail.example.com", "192.0.2.1");
    resolver =
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", server.port())), Duration.ofSeconds(5)),
            Runnable::run);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void further_lookups_fail_at_the_limit() throws Exception {
    ResolverLookups lookups = new ResolverLookups(resolver::lookupAgain, Duration.ofMinutes(1));
    for (int i = 1; i < ResolverLookups.LOOKUPS_MAX; i++) {
      assertThat(lookups.lookup("h" + i + ".example.com", RecordType.A)).isEmpty();
    }
    assertThat(lookups.lookup("mail.example.com", RecordType.A)).containsExactly("192.0.2.1");
    assertThatThrownBy(() -> lookups.lookup("another.example.com", RecordType.A))
        .isInstanceOf(DnsFailureException.class)
        .hasMessageContaining("more than 1000 DNS lookups");
    assertThat(server.queries("another.example.com")).isZero();
    assertThat(lookups.lookup("mail.example.com", RecordType.A)).containsExactly("192.0.2.1");
  }

  @Test
  void lookups_fail_after_the_timeout_of_the_check() throws Exception {
    server.silent("silent.example.com");
    ResolverLookups lookups = new ResolverLookups(resolver::lookupAgain, Duration.ofMillis(100));
    assertThatThrownBy(() -> lookups.lookup("silent.example.com", RecordType.A))
        .isInstanceOf(DnsFailureException.class);
    assertThatThrownBy(() -> lookups.lookup("mail.example.com", RecordType.A))
        .isInstanceOf(DnsFailureException.class)
        .hasMessageContaining("the check took longer");
    assertThat(server.queries("mail.example.com")).isZero();
  }

  @Test
  void i13_further_lookups_fail_after_very_large_answers() throws Exception {
    ResolverLookups lookups = new ResolverLookups(resolver::lookupAgain, Duration.ofMinutes(1));
    // 31 answers need a little more than 2 MiB.
    for (int i = 0; i < 31; i++) {
      server.txt(i + ".example.com", "x".repeat(60_000));
      assertThat(lookups.lookup(i + ".example.com", RecordType.TXT)).hasSize(1);
    }
    assertThatThrownBy(() -> lookups.lookup("mail.example.com", RecordType.A))
        .isInstanceOf(DnsFailureException.class)
        .hasMessageContaining("too large");
  }
}
