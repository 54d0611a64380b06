package io.mailraft.config.zone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.value.TlsLevel;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ZoneSecurityTest {
  private static ClusterDocumentSettings parse(String keys) throws ConfigException {
    return ClusterDocumentYaml.parse("zones: { x: { " + keys + " } }", "f");
  }

  private static ZoneSecurity security(String keys) throws ConfigException {
    return parse(keys)
        .zones()
        .getOrDefault("x", new ZoneConfig("", 1, Optional.empty(), 1))
        .security();
  }

  @Test
  void a_next_hop_has_all_settings() throws Exception {
    String fingerprint = "AB:".repeat(31) + "cd";
    ZoneSecurity security =
        security(
            "host: relay.example, implicitTls: true, certificateName: Mail.example,"
                + " certificateSha256: \"%s\", auth: { user: \"a b\", secret: pw }"
                    .formatted(fingerprint));
    ZoneSecurity expected =
        new ZoneSecurity(
            Optional.empty(),
            true,
            Optional.of("mail.example"),
            Optional.of("ab".repeat(31) + "cd"),
            Optional.of(new ZoneSecurity.Login("a b", "pw")),
            Optional.empty());
    assertThat(security).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "host: SMTP.office365.com. | 3 | 28/minute | 10000",
        "host: smtp.office365.com, connections: 1, rate: 5/second, dailyLimit: 7 | 1 | 5/second | 7",
        "host: [a.example, b.example] | 20 | none | 0"
      })
  void the_profile_of_a_provider_has_the_defaults_of_its_zone(
      String keys, int connections, String rate, int daily) throws Exception {
    ZoneConfig zone = Objects.requireNonNull(parse(keys).zones().get("x"));
    assertThat(zone.connections()).isEqualTo(connections);
    assertThat(zone.rate().map(String::valueOf).orElse("none")).isEqualTo(rate);
    assertThat(zone.dailyLimit().orElse(0)).isEqualTo(daily);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "host: a.example | OPPORTUNISTIC",
        "host: a.example, clientCertificateSecret: c | REQUIRE",
        "host: a.example, implicitTls: true | REQUIRE",
        "host: a.example, certificateName: b.example | VERIFY",
        "host: a.example, auth: { user: u, secret: s } | VERIFY",
        "host: a.example, tls: none, auth: { user: u, secret: s } | NONE"
      })
  void passwords_are_sent_to_verified_hosts_by_default(String keys, TlsLevel level)
      throws Exception {
    assertThat(security(keys).nextHopTls()).isEqualTo(level);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "auth: { user: u, secret: s } | zones.x.auth: is only for a zone with a host",
        "host: a, tls: opportunistic, auth: { user: u, secret: s } | zones.x.auth: sends the password",
        "host: a, tls: none, implicitTls: true | zones.x.implicitTls: needs tls: require or verify",
        "clientCertificateSecret: c | zones.x.clientCertificateSecret: is only for a zone with a host",
        "host: a, tls: none, clientCertificateSecret: c | zones.x.clientCertificateSecret: needs tls",
        "host: [] | zones.x.host: is empty",
        "host: a, auth: { user: u } | zones.x.auth.secret: is missing",
        "host: a, certificateSha256: ab | is not a SHA-256 fingerprint of 64 hex digits",
        "tls: yes | zones.x.tls: 'yes' is not one of none, opportunistic, require, verify"
      })
  void contradictions_are_refused(String keys, String problem) {
    assertThatThrownBy(() -> parse(keys)).hasMessageContaining(problem);
  }

  @Test
  void the_level_of_a_zone_comes_between_a_domain_and_the_default() throws Exception {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones: { x: { tls: require }, y: {} }
            receivers:
              a.example: { tls: verify }
              "mx:mx.example": { tls: none }
              default: { tls: verify }
            """,
            "f");
    assertThat(level(settings, "x", "a.example")).isEqualTo(TlsLevel.VERIFY);
    assertThat(level(settings, "x", "b.example")).isEqualTo(TlsLevel.REQUIRE);
    assertThat(level(settings, "y", "b.example")).isEqualTo(TlsLevel.VERIFY);
    assertThat(
            settings
                .receivers(
                    settings.zones().getOrDefault("x", new ZoneConfig("", 1, Optional.empty(), 1)))
                .of("b.example", List.of("mx.example"))
                .settings()
                .get(ReceiverKey.TLS))
        .isEqualTo(TlsLevel.NONE);
  }

  private static TlsLevel level(ClusterDocumentSettings settings, String zone, String domain) {
    return settings
        .receivers(settings.zones().getOrDefault(zone, new ZoneConfig("", 1, Optional.empty(), 1)))
        .of(domain, List.of("other.example"))
        .settings()
        .get(ReceiverKey.TLS);
  }
}
