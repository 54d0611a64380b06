package io.mailraft.delivery.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TlsPolicyResolverTest {
  private static final DomainTls DANE = new DomainTls(true, Optional.empty());
  private static final byte[] DIGEST = new byte[32];

  private final FakeDnsServer dns = FakeDnsServer.start().signed("signed.example");
  private final TlsPolicyResolver resolver =
      new TlsPolicyResolver(
          new DnsResolver(
              new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofSeconds(5)),
              Runnable::run));

  TlsPolicyResolverTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    dns.close();
  }

  private String reason(DomainTls domain, String host, String canonical, boolean authenticated) {
    return switch (resolver
        .find(TlsLevel.OPPORTUNISTIC, domain, host, 25, canonical, authenticated)
        .join()) {
      case TlsPolicyResolver.Result.Usable(TlsPolicy policy) -> policy.reason();
      case TlsPolicyResolver.Result.Unusable(var reply) -> reply.text();
    };
  }

  @Test
  void records_of_an_alias_are_at_its_end_or_at_its_own_name() {
    dns.cname("mx.signed.example", "real.signed.example");
    dns.tlsa("_25._tcp.real.signed.example", 3, 1, 1, DIGEST);
    assertThat(reason(DANE, "mx.signed.example", "real.signed.example", true)).isEqualTo("DANE");
    dns.cname("other.signed.example", "bare.signed.example");
    dns.tlsa("_25._tcp.other.signed.example", 3, 1, 1, DIGEST);
    assertThat(reason(DANE, "other.signed.example", "bare.signed.example", true)).isEqualTo("DANE");
    dns.cname("out.signed.example", "mx.plain.example");
    dns.tlsa("_25._tcp.out.signed.example", 3, 1, 1, DIGEST);
    assertThat(reason(DANE, "out.signed.example", "mx.plain.example", false)).isEqualTo("DANE");
  }

  @Test
  void hosts_with_unsigned_addresses_have_no_records() {
    dns.tlsa("_25._tcp.mx.plain.example", 3, 1, 1, DIGEST);
    assertThat(reason(DANE, "mx.plain.example", "mx.plain.example", false))
        .isEqualTo("tls: opportunistic");
    assertThat(dns.queries("_25._tcp.mx.plain.example")).isZero();
  }

  @Test
  void dane_has_precedence_over_sts() {
    DomainTls both = new DomainTls(true, Optional.of(Set.of()));
    dns.tlsa("_25._tcp.mx.signed.example", 3, 1, 1, DIGEST);
    assertThat(reason(both, "mx.signed.example", "mx.signed.example", true)).isEqualTo("DANE");
    assertThat(reason(both, "bare.signed.example", "bare.signed.example", true))
        .startsWith("451 4.7.5 The MTA-STS policy of the domain does not allow");
  }

  @Test
  void mail_that_was_routed_without_policies_waits_for_them() {
    assertThat(reason(DomainTls.UNKNOWN, "mx.example", "mx.example", false))
        .isEqualTo("451 4.3.5 The TLS settings for host mx.example have changed");
    assertThat(
            resolver.find(TlsLevel.NONE, DomainTls.UNKNOWN, "mx.example", 25, "mx.example", false))
        .isCompletedWithValueMatching(TlsPolicyResolver.Result.Usable.class::isInstance);
  }
}
