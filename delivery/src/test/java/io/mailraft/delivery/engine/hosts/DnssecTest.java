package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.dns.SignedDns;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestAuthority;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DANE with real name servers: signed, unsigned and broken zones. */
@Needs(Prerequisite.DNSSEC_SERVERS)
final class DnssecTest {
  private static final String HOST = "@ MX 10 mx\nmx A 127.0.0.1\n";

  @Test
  void signed_zones_are_verified_and_broken_ones_get_no_mail(@TempDir Path directory)
      throws Exception {
    TestAuthority.Server server = TestAuthority.create("authority").issue("mx.good.test");
    String digest =
        HexFormat.of()
            .formatHex(
                MessageDigest.getInstance("SHA-256")
                    .digest(server.certificate().getPublicKey().getEncoded()));
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(message -> {}).withTls(server.context()));
        SignedDns dns = new SignedDns(directory)) {
      String tlsa = "_%d._tcp.mx TLSA 3 1 1 %s\n";
      String anchor =
          dns.signed("good.test", HOST + tlsa.formatted(sink.port(), digest))
              .signed("rolled.test", HOST + tlsa.formatted(sink.port(), "00".repeat(32)))
              .signed("bare.test", HOST)
              .unsigned("plain.test", HOST + tlsa.formatted(sink.port(), "00".repeat(32)))
              .broken("bogus.test", HOST, "127.0.0.1", "127.0.0.2")
              .broken(
                  "record.test",
                  HOST + tlsa.formatted(sink.port(), digest),
                  digest.substring(1),
                  (digest.charAt(1) == '0' ? "1" : "0") + digest.substring(2))
              .start();
      List<HostPort> servers = List.of(new HostPort("127.0.0.1", dns.port()));
      Duration timeout = Duration.ofSeconds(5);
      for (DnsConfig config :
          List.of(
              new DnsConfig(servers, timeout),
              new DnsConfig(servers, timeout, false, true, List.of(anchor)))) {
        try (Rig rig = Rig.byMx(sink.port(), dns.port()).dns(config).start()) {
          assertThat(deliver(rig, "good.test")).isEqualTo("DANE mx.good.test");
          assertThat(deliver(rig, "bare.test")).isEqualTo("tls: opportunistic ");
          assertThat(deliver(rig, "plain.test")).isEqualTo("tls: opportunistic ");
          assertThat(deliver(rig, "rolled.test"))
              .contains("451 4.7.5 No TLS with mx.rolled.test")
              .contains("does not match the TLSA records");
          assertThat(deliver(rig, "bogus.test")).startsWith("451 4.4.3 DNS lookup failed");
          assertThat(deliver(rig, "record.test"))
              .startsWith(
                  "451 4.7.5 Cannot look up the TLSA records (DANE) of host mx.record.test");
          assertThat(rig.engine.dns().dnssec().active()).isTrue();
        }
      }
    }
  }

  @Test
  void i13_zones_that_are_expensive_to_validate_get_no_mail(@TempDir Path directory)
      throws Exception {
    // The search for the keys asks for each label, and checks the signatures of each answer.
    String deep = "a.".repeat(90) + "test";
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(message -> {}));
        SignedDns dns = new SignedDns(directory)) {
      String anchor =
          dns.signed("good.test", HOST)
              .signed(deep, HOST)
              .signed("many.test", HOST + keys(40, i -> new byte[] {1, 3, (byte) i}))
              .signed("large.test", HOST + keys(1, i -> Arrays.copyOf(new byte[] {1, 3}, 20_000)))
              .signed("exponent.test", HOST + keys(1, i -> Arrays.copyOf(new byte[] {99}, 400)))
              .signed(
                  "tags.test", HOST + keys(3, i -> new byte[] {1, 3, (byte) i, 0, (byte) (9 - i)}))
              .start();
      List<HostPort> servers = List.of(new HostPort("127.0.0.1", dns.port()));
      DnsConfig config =
          new DnsConfig(servers, Duration.ofSeconds(5), false, true, List.of(anchor));
      try (Rig rig = Rig.byMx(sink.port(), dns.port()).dns(config).start()) {
        assertThat(
                List.of(
                    deliver(rig, "good.test"),
                    deliver(rig, deep),
                    deliver(rig, "missing." + deep),
                    deliver(rig, "many.test"),
                    deliver(rig, "large.test"),
                    deliver(rig, "exponent.test"),
                    deliver(rig, "tags.test")))
            .zipSatisfy(
                List.of(
                    "tls: opportunistic",
                    "more than 128 signatures",
                    "more than 128 signatures",
                    "keys of a zone are too large",
                    "keys of a zone are too large",
                    "RSA key has an exponent",
                    "same tag"),
                (reply, words) -> assertThat(reply).contains(words));
      }
    }
  }

  private static String keys(int count, IntFunction<byte[]> key) {
    return IntStream.range(0, count)
        .mapToObj(
            i -> "@ DNSKEY 256 3 8 " + Base64.getEncoder().encodeToString(key.apply(i)) + "\n")
        .collect(Collectors.joining());
  }

  /** Returns the reason and the verified name, or the reply if the mail was deferred. */
  private static String deliver(Rig rig, String domain) throws InterruptedException {
    Outcome outcome = rig.deliver(rig.message("rcpt@" + domain)).getFirst();
    if (outcome instanceof Outcome.Delivered delivered) {
      AttemptDetails details = delivered.details().orElseThrow();
      return details.tlsPolicy() + " " + details.tlsName();
    }
    assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
    return outcome.reply();
  }
}
