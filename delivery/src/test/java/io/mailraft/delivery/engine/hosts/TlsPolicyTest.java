package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.engine.rig.Claims;
import io.mailraft.delivery.engine.rig.CountingTrust;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.tls.EmptyPolicyStore;
import io.mailraft.delivery.tls.PolicyHost;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.TestAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** TLS policies by recipient domain: DANE, MTA-STS and the operator's level. */
final class TlsPolicyTest {
  private static final String MX = "mx.host.example";
  private static final String ENFORCE =
      "version: STSv1\nmode: enforce\nmx: *.host.example\nmax_age: 86400\n";

  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final TestAuthority authority = TestAuthority.create("authority");
  private final FakeDnsServer dns = FakeDnsServer.start();
  private final PolicyHost policies = new PolicyHost(authority, "to.example", "strict.example");

  /** Port of the sink, which is a part of the name of TLSA records. */
  private int port;

  TlsPolicyTest() throws IOException {
    dns.mx("to.example", 10, MX).mx("other.example", 10, MX).address(MX, "127.0.0.1");
  }

  @AfterEach
  void close() throws IOException {
    dns.close();
    policies.close();
  }

  private SmtpSink sink(TestAuthority.Server server, SinkScript script) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add).withTls(server.context()).withScript(script));
  }

  private SmtpSink sink(TestAuthority.Server server) throws IOException {
    return sink(server, SinkScript.OBEDIENT);
  }

  private Rig.Setup rig(SmtpSink sink) throws IOException {
    port = sink.port();
    return Rig.byMx(sink.port(), dns.port())
        .tls(
            new TlsSettings(
                authority.trust(), new EmptyPolicyStore(), policies.port(), SecretReader.NONE));
  }

  private static ZoneSecurity level(TlsLevel level) {
    return new ZoneSecurity(
        Optional.of(level),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Delivers to a domain in a later attempt, which could use clear text if the policy allows. */
  private static Outcome deliver(Rig rig, String domain) throws InterruptedException {
    Claim claim = rig.message("rcpt@" + domain).getFirst();
    return rig.deliver(
            List.of(
                Claims.fresh(
                    claim.messageId(),
                    claim.seq(),
                    claim.epoch(),
                    claim.zone(),
                    claim.domain(),
                    claim.recipient(),
                    claim.message(),
                    1,
                    Optional.empty())))
        .getFirst();
  }

  private static void assertDelivered(Outcome outcome, String policy, String verifiedName) {
    assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
    AttemptDetails details = outcome.details().orElseThrow();
    assertThat(details.tlsPolicy()).isEqualTo(policy);
    assertThat(details.tlsName()).isEqualTo(verifiedName);
  }

  private static void assertDeferred(Outcome outcome, String... words) {
    assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
    assertThat(outcome.reply()).startsWith("451 4.7.5 ").contains(words);
  }

  private void tlsa(int usage, int selector, X509Certificate certificate) throws Exception {
    byte[] data =
        selector == 0 ? certificate.getEncoded() : certificate.getPublicKey().getEncoded();
    dns.tlsa(
        "_" + port + "._tcp." + MX,
        usage,
        selector,
        1,
        MessageDigest.getInstance("SHA-256").digest(data));
  }

  @Test
  void dane_accepts_the_certificate_of_the_record_and_no_other() throws Exception {
    TestAuthority.Server expired =
        authority.issueUntil(Instant.parse("2020-01-01T00:00:00Z"), "wrong.example");
    dns.signed("to.example", "host.example");
    try (SmtpSink sink = sink(expired)) {
      try (Rig rig = rig(sink).start()) {
        tlsa(3, 1, expired.certificate());
        assertDelivered(deliver(rig, "to.example"), "DANE", MX);
      }
      // The certificate was replaced, but not the record.
      dns.forget("_" + port + "._tcp." + MX);
      tlsa(3, 1, authority.issue(MX).certificate());
      try (Rig rig = rig(sink).start()) {
        assertDeferred(
            deliver(rig, "to.example"), "the certificate does not match the TLSA records", "DANE");
        // The MX records of this domain are not signed, so TLSA records do not concern its mail.
        assertDelivered(deliver(rig, "other.example"), "tls: opportunistic", "");
      }
      assertThat(received).hasSize(2).allMatch(Received::secure);
    }
  }

  @Test
  void a_trust_anchor_needs_a_valid_certificate_for_the_host() throws Exception {
    dns.signed("to.example", "host.example");
    try (SmtpSink sink = sink(authority.issue(MX));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDelivered(deliver(rig, "to.example"), "DANE", MX);
    }
    try (SmtpSink sink = sink(authority.issue("wrong.example"));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDeferred(deliver(rig, "to.example"), MX, "required by DANE");
    }
    try (SmtpSink sink = sink(authority.issueUntil(Instant.parse("2020-01-01T00:00:00Z"), MX));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDeferred(deliver(rig, "to.example"), "the certificate has expired");
    }
  }

  @Test
  void a_certificate_below_a_trust_anchor_can_be_for_the_recipient_domain() throws Exception {
    dns.signed("to.example", "other.example", "host.example");
    try (SmtpSink sink = sink(authority.issue("to.example"));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDeferred(
          deliver(rig, "to.example"), "the certificate is for to.example, not for " + MX);
      // Further attempts know that the host has no certificate for its own name.
      assertDelivered(deliver(rig, "to.example"), "DANE", MX + " or to.example");
      assertDeferred(deliver(rig, "other.example"), "the certificate is for to.example");
      assertThat(received).hasSize(1);
    }
  }

  @Test
  void i13_certificates_with_very_many_paths_are_refused() throws Exception {
    announcePolicy("strict.example");
    policies.policy("strict.example", ENFORCE);
    dns.mx("strict.example", 10, MX);
    TestAuthority unknown = TestAuthority.create("unknown");
    try (SmtpSink sink = sink(unknown.issueThrough(2, 3, 0, MX));
        Rig rig = rig(sink).start()) {
      assertDeferred(deliver(rig, "strict.example"), "more than 2 certificates for one subject");
    }
  }

  @Test
  void i13_certificates_with_a_huge_tree_of_policies_are_refused() throws Exception {
    dns.signed("to.example", "host.example");
    try (SmtpSink sink = sink(authority.issueThrough(3, 2, 2, MX));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDelivered(deliver(rig, "to.example"), "DANE", MX);
    }
    try (SmtpSink sink = sink(authority.issueThrough(5, 1, 100, MX));
        Rig rig = rig(sink).start()) {
      tlsa(2, 0, authority.certificate());
      assertDeferred(deliver(rig, "to.example"), "too many policies");
    }
  }

  @Test
  void dane_never_uses_clear_text() throws Exception {
    SinkScript stripped =
        SinkScript.at(SessionStage.EHLO, SinkAction.reply("250-sink.example\n250 SIZE 0"));
    try (SmtpSink sink = sink(authority.issue(MX), stripped);
        Rig rig = rig(sink).start()) {
      dns.signed("to.example", "host.example");
      // A record that this client cannot use requires TLS, too.
      tlsa(1, 1, authority.certificate());
      assertDeferred(
          deliver(rig, "to.example"),
          "the host does not offer STARTTLS",
          "required by DANE without a usable TLSA record");
      assertDelivered(deliver(rig, "other.example"), "tls: opportunistic", "");
      assertThat(received).singleElement().matches(message -> !message.secure());
    }
  }

  @Test
  void a_failed_lookup_of_tlsa_records_defers() throws Exception {
    try (SmtpSink sink = sink(authority.issue(MX));
        Rig rig = rig(sink).start()) {
      dns.signed("to.example", "host.example");
      dns.servfail("_" + sink.port() + "._tcp." + MX);
      assertDeferred(deliver(rig, "to.example"), "Cannot look up the TLSA records", MX);
      assertDelivered(deliver(rig, "other.example"), "tls: opportunistic", "");
    }
  }

  private FakeDnsServer announcePolicy(String domain) {
    return dns.address("mta-sts." + domain, "127.0.0.1")
        .txt("_mta-sts." + domain, "v=STSv1; id=1;");
  }

  @Test
  void an_enforced_sts_policy_requires_a_valid_certificate_and_stops_no_other_domain()
      throws Exception {
    announcePolicy("to.example");
    policies.policy("to.example", ENFORCE);
    try (SmtpSink sink = sink(authority.issue(MX));
        Rig rig = rig(sink).start()) {
      assertDelivered(deliver(rig, "to.example"), "MTA-STS", MX);
    }
    try (SmtpSink sink = sink(authority.issue("other.example"));
        Rig rig = rig(sink).start()) {
      assertDeferred(deliver(rig, "to.example"), MX, "required by MTA-STS");
      assertDelivered(deliver(rig, "other.example"), "tls: opportunistic", "");
      assertDeferred(deliver(rig, "to.example"), "required by MTA-STS");
    }
    try (SmtpSink sink = sink(authority.issueUntil(Instant.parse("2020-01-01T00:00:00Z"), MX));
        Rig rig = rig(sink).start()) {
      assertDeferred(deliver(rig, "to.example"), "the certificate has expired");
    }
  }

  @Test
  void an_sts_policy_without_the_mx_host_defers_only_its_own_domain() throws Exception {
    announcePolicy("to.example");
    policies.policy("to.example", ENFORCE.replace("*.host.example", "mx.old.example"));
    announcePolicy("strict.example").mx("strict.example", 10, MX);
    policies.policy("strict.example", ENFORCE);
    try (SmtpSink sink = sink(authority.issue(MX));
        Rig rig = rig(sink).start()) {
      assertDeferred(deliver(rig, "to.example"), "does not allow its MX host " + MX);
      assertDelivered(deliver(rig, "strict.example"), "MTA-STS", MX);
      assertDelivered(deliver(rig, "other.example"), "tls: opportunistic", "");
    }
  }

  @Test
  void a_policy_in_testing_mode_changes_nothing() throws Exception {
    announcePolicy("to.example");
    policies.policy("to.example", ENFORCE.replace("enforce", "testing"));
    try (SmtpSink sink = sink(authority.issue("wrong.example"));
        Rig rig = rig(sink).start()) {
      assertDelivered(deliver(rig, "to.example"), "tls: opportunistic", "");
    }
  }

  @Test
  void the_operator_can_require_tls_or_switch_it_off() throws Exception {
    announcePolicy("to.example");
    policies.policy("to.example", ENFORCE);
    try (SmtpSink sink = sink(authority.issue("wrong.example"));
        Rig rig = rig(sink).security(level(TlsLevel.NONE)).start()) {
      assertDelivered(
          deliver(rig, "to.example"), "tls: none, which also switches off DANE and MTA-STS", "");
      assertThat(received.getLast().secure()).isFalse();

      rig.plan(Rig.plan(Rig.secured(rig.plan().config(), level(TlsLevel.REQUIRE))));
      assertDelivered(deliver(rig, "other.example"), "tls: require", "");
      assertThat(received.getLast().secure()).isTrue();

      rig.plan(Rig.plan(Rig.secured(rig.plan().config(), level(TlsLevel.VERIFY))));
      assertDeferred(deliver(rig, "other.example"), MX, "required by tls: verify");
    }
  }

  @Test
  void sessions_are_resumed_but_never_under_another_policy() throws Exception {
    CountingTrust trust = new CountingTrust(authority.trust());
    TlsSettings tls = new TlsSettings(trust, new EmptyPolicyStore(), 443, SecretReader.NONE);
    ZoneSecurity unverified = level(TlsLevel.REQUIRE);
    ZoneSecurity verified =
        new ZoneSecurity(
            Optional.of(TlsLevel.VERIFY),
            false,
            Optional.of("relay.example"),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    try (SmtpSink sink = sink(authority.issue("relay.example"));
        Rig rig = Rig.to(sink.port()).messagesMax(1).tls(tls).security(unverified).start()) {
      assertDelivered(rig.deliverOne(), "tls: require", "");
      assertThat(trust.checks()).isZero();
      rig.plan(Rig.plan(Rig.secured(rig.plan().config(), verified)));
      for (int i = 0; i < 8; i++) {
        assertDelivered(rig.deliverOne(), "tls: verify", "relay.example");
      }
      assertThat(trust.checks()).isBetween(1, 4);
      assertThat(sink.connections()).isEqualTo(9);
    }
  }

  @Test
  void a_next_hop_can_need_implicit_tls_and_a_login() throws Exception {
    TestAuthority.Server server = authority.issue("relay.example");
    for (String mechanism : List.of("PLAIN", "LOGIN")) {
      SmtpSink.Options options =
          SmtpSink.Options.of(received::add)
              .withImplicitTls(server.context())
              .withLogin(new SmtpSink.Login(mechanism, "ann", "pass w\u00f6rd"));
      try (SmtpSink sink = SmtpSink.start(options)) {
        TlsSettings tls =
            new TlsSettings(
                authority.trust(),
                new EmptyPolicyStore(),
                443,
                name ->
                    CompletableFuture.completedFuture(
                        switch (name) {
                          case "good" -> Optional.of("pass w\u00f6rd");
                          case "bad" -> Optional.of("guess");
                          case "repeated" -> Optional.of("with\ttab");
                          default -> Optional.empty();
                        }));
        for (String secret : List.of("good", "bad", "repeated", "missing")) {
          ZoneSecurity security =
              new ZoneSecurity(
                  Optional.empty(),
                  true,
                  Optional.of("relay.example"),
                  Optional.empty(),
                  Optional.of(new ZoneSecurity.Login("ann", secret)),
                  Optional.empty());
          try (Rig rig = Rig.to(sink.port()).security(security).tls(tls).start()) {
            Set<String> host = Set.of("127.0.0.1");
            var _ = rig.engine.tracer().read(1, host, 1);
            Outcome outcome = rig.deliverOne();
            assertThat(rig.engine.tracer().read(1, host, 1).lines().toString())
                .contains(secret.equals("missing") ? "[]" : "text=AUTH " + mechanism)
                .doesNotContain("pass w", "guess", base64("guess"), base64("pass w\u00f6rd"));
            switch (secret) {
              case "good" -> assertDelivered(outcome, "tls: verify", "relay.example");
              case "bad" ->
                  assertThat(outcome.reply())
                      .startsWith("451 4.7.8 Login at 127.0.0.1 [127.0.0.1] failed: 535 5.7.8");
              case "repeated" ->
                  assertThat(outcome.reply())
                      .endsWith("failed: 501 (text left out, because it repeats the password)");
              default ->
                  assertThat(outcome.reply())
                      .startsWith("451 4.3.5 Secret missing for the login at 127.0.0.1:");
            }
          }
        }
      }
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void a_next_hop_can_be_bound_to_one_certificate() throws Exception {
    TestAuthority.Server server = authority.issue("anything.example");
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(server.certificate().getEncoded());
    String right = HexFormat.of().formatHex(digest);
    try (SmtpSink sink = sink(server)) {
      for (String fingerprint : List.of(right, "0".repeat(64))) {
        ZoneSecurity security =
            new ZoneSecurity(
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.of(fingerprint),
                Optional.empty(),
                Optional.empty());
        try (Rig rig = Rig.to(sink.port()).security(security).start()) {
          Outcome outcome = rig.deliverOne();
          assertThat(outcome instanceof Outcome.Delivered).isEqualTo(fingerprint.equals(right));
        }
      }
    }
  }
}
