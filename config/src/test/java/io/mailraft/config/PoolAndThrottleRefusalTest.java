package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Refusals of pools, warm-ups and throttles, each with its exact line and message. */
final class PoolAndThrottleRefusalTest {

  private static void assertRefused(String yaml, String message) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.parse(yaml, "f"))
        .withMessage(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "pool: 192.0.2.1|pool: expected a list of { ... }, found '192.0.2.1'",
        "pool: {address: 192.0.2.1}|pool: expected a list of { ... }, found keys and values",
        "pool: [192.0.2.1]|pool[0]: expected keys and values, found '192.0.2.1'",
        "pool: [{}]|pool[0].address: missing; a source is { address: 192.0.2.10, name: a.mx.example"
            + " }, or { node: n1 } for the own address of a node",
        "pool: [{address: 192.0.2.1, node: n1}]|pool[0].node: a source has either an address or a"
            + " node; remove one of them",
        "pool: [{node: 192.0.2.1}]|pool[0].node: '192.0.2.1' is not the name of a node, like n1",
        "pool: [{node: n1}, {node: n1}]|pool[1].node: n1 is already in this pool, in line 3; to use"
            + " it more often, increase its weight",
        "pool: [{address: a.example}]|pool[0].address: 'a.example' is not an address, like"
            + " 192.0.2.1 or 2001:db8::1",
        "pool: [{address: 192.0.2.0/24}]|pool[0].address: '192.0.2.0/24' is not an address, like"
            + " 192.0.2.1 or 2001:db8::1",
        "pool: [{address: 0.0.0.0}]|pool[0].address: 0.0.0.0 is not a usable source address; give"
            + " an address of a node",
        "pool: [{address: '::'}]|pool[0].address: :: is not a usable source address; give an"
            + " address of a node",
        "pool: [{address: 224.0.0.1}]|pool[0].address: 224.0.0.1 is not a usable source address;"
            + " give an address of a node",
        "pool: [{address: 'ff02::1'}]|pool[0].address: ff02::1 is not a usable source address; give"
            + " an address of a node",
        "pool: [{address: 255.255.255.255}]|pool[0].address: 255.255.255.255 is not a usable source"
            + " address; give an address of a node",
        "pool: [{address: 192.0.2.1}, {address: '::ffff:192.0.2.1'}]|pool[1].address: 192.0.2.1 is"
            + " already in this pool, in line 3; to use it more often, increase its weight",
        "pool: [{address: 192.0.2.1, weight: 0}]|pool[0].weight: 0 is not in 1 to 1000",
        "pool: [{address: 192.0.2.1, weight: 1001}]|pool[0].weight: 1001 is not in 1 to 1000",
        "pool: [{address: 192.0.2.1, weight: 1.5}]|pool[0].weight: '1.5' is not a whole number;"
            + " expected 1 to 1000",
        "pool: [{address: 192.0.2.1, name: a b}]|pool[0].name: 'a b' is not a host name, like"
            + " mx.example.com",
        "pool: [{address: 192.0.2.1, name: 192.0.2.1}]|pool[0].name: '192.0.2.1' is not a host"
            + " name, like mx.example.com",
        "pool: [{address: 192.0.2.1, helo: a.example}]|pool[0].helo: unknown key; known here:"
            + " address, node, name, weight, warmup, publicAddress, proxy",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {}}]|pool[0].proxy: needs either socks5 or haproxy, like { socks5: proxy.example.com:1080 }",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {socks5: 'p:1', haproxy: 'p:2'}}]|pool[0].proxy: needs either socks5 or haproxy, like { socks5: proxy.example.com:1080 }",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {socks5: p}}]|pool[0].proxy.socks5: 'p' is not host:port, like 127.0.0.1:2525",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {socks5: 'p:0'}}]|pool[0].proxy.socks5: 'p:0': the port must not be 0",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {socks5: 'socks5://ann:pw@p:1'}}]|pool[0].proxy.socks5: expected host:port, not a URL; a login belongs in auth",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {socks5: 'p:1', auth: {user: ann}}}]|pool[0].proxy.auth.secret: is missing",
        "pool: [{address: 192.0.2.1, name: a.example, proxy: {haproxy: 'p:1', auth: {user: ann, secret: s}}}]|pool[0].proxy.auth: is only for socks5, because the PROXY protocol has no login",
        "pool: [{node: n1, proxy: {socks5: 'p:1'}}]|pool[0].proxy: is not for a node; give the address from which the proxy connects",
        "pool: [{address: 192.0.2.1, proxy: {socks5: 'p:1'}}]|pool[0].name: missing; all nodes send through the proxy, so give the name in the reverse DNS of its address",
        "pool: [{address: 192.0.2.1, warmup: 5}]|pool[0].warmup: '5' is neither auto nor keys like"
            + " { perDay: [50, 100] }",
        "pool: [{address: 192.0.2.1, warmup: {start: 2026-02-30, perDay:"
            + " [1]}}]|pool[0].warmup.start: '2026-02-30' is not a date, like 2026-01-31",
        "pool: [{address: 192.0.2.1, warmup: {start: 1.1.2026, perDay: [1]}}]|pool[0].warmup.start:"
            + " '1.1.2026' is not a date, like 2026-01-31",
        "pool: [{address: 192.0.2.1, warmup: {perDay: [1], target: 5}}]|pool[0].warmup.target: is"
            + " only for an automatic warm-up; remove target or perDay",
        "pool: [{address: 192.0.2.1, warmup: {start: 2026-01-01, perDay:"
            + " []}}]|pool[0].warmup.perDay: is empty; give the sends of each day, like [50, 100,"
            + " 500]",
        "pool: [{address: 192.0.2.1, warmup: {start: 2026-01-01, perDay: [0]}}]|"
            + "pool[0].warmup.perDay: '0' is not a number of sends, 1 to 1000000000",
        "pool: [{address: 192.0.2.1, warmup: {start: 2026-01-01, perDay: [1000000001]}}]|"
            + "pool[0].warmup.perDay: '1000000001' is not a number of sends, 1 to 1000000000",
        "pool: [{address: 192.0.2.1, warmup: {start: 2026-01-01, perDay: [50, 500, 100]}}]|"
            + "pool[0].warmup.perDay: 100 comes after 500; limits must not decrease",
        "ipv6: always|ipv6: 'always' is not one of auto, prefer, never",
        "poolHash: from|poolHash: 'from' is not one of none, sender, recipient_domain",
        "rate: fast|rate: 'fast' is not a rate; write a number of 1 to 1000000000 and"
            + " second, minute, hour or day, like 600/minute",
        "rate: 0/second|rate: '0/second' is not a rate; write a number of 1 to 1000000000"
            + " and second, minute, hour or day, like 600/minute",
        "rate: {rate: 1/second}|rate: expected one value, found keys and values"
      })
  void a_zone_that_cannot_be_used_is_refused(String key, String message) {
    assertRefused("zones:\n  eu:\n    " + key + "\n", "f:3: zones.eu." + message);
  }

  @Test
  void an_automatic_warm_up_has_steps_up_to_its_target_at_each_large_receiver()
      throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones:
              eu:
                pool: [{ node: n1, warmup: auto }, { node: n2, warmup: { target: 300 } }]
                receivers: { "mx:*.example.net": { connections: 5 } }
              us: {}
            """,
            "f");
    assertThat(settings.warmUp("n1").orElseThrow().steps())
        .containsExactly(50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000);
    assertThat(settings.warmUp("n2").orElseThrow().steps()).containsExactly(50, 100, 200, 300);
    assertThat(settings.warmUpReceiver("eu", "*.mx.example.net:2525")).isEqualTo("*.example.net");
    assertThat(settings.warmUpReceiver("us", "mx.example.net")).isEqualTo("other");
    assertThat(settings.warmUpReceiver("us", "mx01.mail.icloud.com")).isEqualTo("*.icloud.com");
  }

  @Test
  void a_warm_up_has_a_year_of_days_at_most() throws ConfigException {
    String days = IntStream.rangeClosed(1, 366).mapToObj(String::valueOf).collect(list());
    String zone =
        "zones: {eu: {pool: [{address: 192.0.2.1, warmup: {start: 2026-01-01, perDay: %s}}]}}";
    assertThat(ClusterDocumentYaml.parse(zone.formatted("[" + days + "]"), "f").zones()).hasSize(2);
    assertRefused(
        zone.formatted("[" + days + ", 367]"),
        "f:1: zones.eu.pool[0].warmup.perDay: 367 entries; expected at most 366");
  }

  @Test
  void an_address_has_one_warm_up_in_all_pools() throws ConfigException {
    String zones =
        """
        zones:
          eu:
            pool:
            - { address: 192.0.2.1, warmup: { start: 2026-01-01, perDay: [5] } }
            - { address: 192.0.2.2 }
          us:
            pool:
            - { address: %s }
        """;
    String first =
        " in the pool of zone eu (line %d); set the same warm-up in every pool, because sends are"
            + " counted over all pools";
    assertRefused(
        zones.formatted("192.0.2.1"),
        "f:8: zones.us.pool[0].address: 192.0.2.1 has a warm-up" + first.formatted(4));
    assertRefused(
        zones.formatted("192.0.2.1, warmup: { start: 2026-01-01, perDay: [6] }"),
        "f:8: zones.us.pool[0].warmup: 192.0.2.1 has a different warm-up" + first.formatted(4));
    assertRefused(
        zones.formatted("192.0.2.2, warmup: { start: 2026-01-01, perDay: [5] }"),
        "f:8: zones.us.pool[0].warmup: 192.0.2.2 has no warm-up" + first.formatted(5));
    String same = zones.formatted("192.0.2.1, warmup: { start: 2026-01-01, perDay: [5] }");
    assertThat(ClusterDocumentYaml.parse(same, "f").zones()).containsKey("us");
  }

  private static Collector<CharSequence, ?, String> list() {
    return Collectors.joining(", ");
  }

  @Test
  void a_pool_is_bounded() {
    String sources =
        IntStream.rangeClosed(0, 4096)
            .mapToObj(n -> "{address: 10.0." + n / 256 + "." + n % 256 + "}")
            .collect(list());
    assertRefused(
        "zones: {eu: {pool: [" + sources + "]}}",
        "f:1: zones.eu.pool: 4097 entries; expected at most 4096");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "a.example: 5/second|a.example: expected keys and values, found '5/second'",
        "a.example:|a.example: sets nothing; give a setting, like rate: 600/minute",
        "a.example: {burst: 5}|a.example.burst: needs a rate; set rate too",
        "a.example: {burst: 5, connections: 5}|a.example.burst: needs a rate; set rate too",
        "a.example: {rate: 5/second, burst: 0}|a.example.burst: 0 is not in 1 to 1000000000",
        "a.example: {rate: 5/week}|a.example.rate: '5/week' is not a rate; write a number of 1 to"
            + " 1000000000 and second, minute, hour or day, like 600/minute",
        "a.example: {rate: 600}|a.example.rate: '600' is not a rate; write a number of 1 to"
            + " 1000000000 and second, minute, hour or day, like 600/minute",
        "a.example: {connections: 0}|a.example.connections: 0 is not in 1 to 100000",
        "a.example: {connections: 5, per: domain}|a.example.per: 'domain' is not one of cluster,"
            + " zone, source",
        "a.example: {rates: 5/second}|a.example.rates: unknown key; did you mean rate?",
        "a b.example: {connections: 5}|a b.example: an entry is for a domain, like example.com or"
            + " *.example.com, for MX hosts, like mx:*.example.net, or for all others: default",
        "'mx:': {connections: 5}|mx:: an entry is for a domain, like example.com or *.example.com,"
            + " for MX hosts, like mx:*.example.net, or for all others: default",
        "'mx:a..b': {connections: 5}|mx:a..b: an entry is for a domain, like example.com or"
            + " *.example.com, for MX hosts, like mx:*.example.net, or for all others: default",
        "'*': {connections: 5}|*: an entry is for a domain, like example.com or *.example.com, for"
            + " MX hosts, like mx:*.example.net, or for all others: default",
        "'zone:bulk': {connections: 5}|zone:bulk: an entry is for a domain, like example.com or"
            + " *.example.com, for MX hosts, like mx:*.example.net, or for all others: default",
        "Default: {connections: 5}|Default: write default, in lower case"
      })
  void a_throttle_that_cannot_be_used_is_refused(String entry, String message) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.parse("receivers:\n  " + entry + "\n", "f"))
        .satisfies(refused ->
            assertThat(String.valueOf(refused.getMessage()).lines())
                .contains("f:2: receivers." + message));
  }

  @Test
  void a_domain_has_one_entry_in_whatever_spelling() throws ConfigException {
    assertRefused(
        """
        receivers:
          gmail.com: { rate: 600/minute }
          "*.b\u00fccher.example": { connections: 5 }
          "mx:MX.example": { connections: 5 }
          GMail.com: { connections: 5 }
          "*.xn--bcher-kva.example": { connections: 5 }
          "mx:mx.example": { connections: 5 }
        """,
        """
        f:5: receivers.GMail.com: is the same name as 'gmail.com' in line 2; keep one
        f:6: receivers.*.xn--bcher-kva.example: is the same name as '*.b\u00fccher.example' in line 3; keep one
        f:7: receivers.mx:mx.example: is the same name as 'mx:MX.example' in line 4; keep one\
        """
            .stripIndent());
    assertThat(
            ClusterDocumentYaml.parse(
                    "receivers: { A.example: { connections: 1 }, '*.a.example': { connections: 2 },"
                        + " 'mx:a.example': { connections: 3 } }",
                    "f")
                .receivers()
                .entries())
        .containsOnlyKeys("a.example", "*.a.example", "mx:a.example");
  }

  @Test
  @InTier(Tier.STRESS)
  void more_than_a_hundred_thousand_throttles_are_refused() {
    String entries =
        IntStream.rangeClosed(0, 100_000)
            .mapToObj(n -> "d" + n + ".de: {connections: 1}")
            .collect(Collectors.joining("\n  "));
    assertRefused(
        "receivers:\n  " + entries, "f:100002: receivers.d100000.de: more than 100000 receivers");
  }

  @ParameterizedTest
  @CsvSource({
    "0s,0s is not in 1s to 30d",
    "31d,31d is not in 1s to 30d",
    "6,'''6'' is not a duration; write a whole number with ms, s, m, h or d, like 30s'"
  })
  void aPauseHasItsRange(String pause, String message) {
    assertRefused("zones: {}\nblocklistPause: " + pause, "f:2: blocklistPause: " + message);
  }

  @Test
  void an_address_has_the_same_proxy_in_all_pools() {
    assertRefused(
        """
        zones:
          a: { pool: [{ address: 192.0.2.1, name: a.example, proxy: { socks5: "p:1080" } }] }
          b: { pool: [{ address: 192.0.2.1 }] }
        """,
        "f:3: zones.b.pool[0].address: 192.0.2.1 has a proxy in the pool of zone a (line 2); set the same proxy in every pool");
  }

  @Test
  void every_problem_of_a_document_is_told_at_once() {
    assertRefused(
        """
        version: soon
        zones:
          bulk:
            pool:
              - { address: 192.0.2.10, weight: 3 }
              - { address: 192.0.2.10, wieght: 3 }
            rate: 100
        receivers:
          default: { burst: 3 }
        """,
        """
        f:1: version: 'soon' is not a version; keep the number that "mailraft config get" printed
        f:6: zones.bulk.pool[1].wieght: unknown key; did you mean weight?
        f:6: zones.bulk.pool[1].address: 192.0.2.10 is already in this pool, in line 5; to use it more often, increase its weight
        f:7: zones.bulk.rate: '100' is not a rate; write a number of 1 to 1000000000 and second, minute, hour or day, like 600/minute
        f:9: receivers.default.burst: needs a rate; set rate too\
        """
            .stripIndent());
  }
}
