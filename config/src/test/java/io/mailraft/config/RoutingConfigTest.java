package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneRouting;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Routing keys of zones, and {@code trustRouting} of listeners. */
final class RoutingConfigTest {

  private static Map<String, ZoneConfig> zones(String yaml) throws ConfigException {
    return ClusterDocumentYaml.parse(yaml, "f").zones();
  }

  private static ZoneRouting routing(String zone, String yaml) throws ConfigException {
    return zones(yaml).getOrDefault(zone, new ZoneConfig("", 0, Optional.empty(), 0)).routing();
  }

  @Test
  void each_key_is_read_in_its_one_spelling() throws ConfigException {
    ZoneRouting routing =
        routing(
            "bulk",
            """
            zones:
              bulk:
                routingHeaders: { X-User-Id: "123", x-flag: [Yes please, 'no: never'], x-user-ID: ["124", "123"] }
                senderDomains: [Example.COM, "*.b\u00fccher.example", example.com]
                recipientDomains: [xn--BCHER-kva.example]
                originAddresses: [192.0.2.0/24, "2001:db8::/32", 198.51.100.7]
            """);
    assertThat(routing)
        .isEqualTo(
            new ZoneRouting(
                Map.of(
                    "x-user-id",
                    List.of("123", "124"),
                    "x-flag",
                    List.of("Yes please", "no: never")),
                List.of(),
                List.of(
                    new DomainPattern("example.com", false),
                    new DomainPattern("xn--bcher-kva.example", true)),
                List.of(),
                List.of(new DomainPattern("xn--bcher-kva.example", false)),
                List.of(
                    Cidr.parse("192.0.2.0/24"),
                    Cidr.parse("2001:db8::/32"),
                    Cidr.parse("198.51.100.7/32"))));
    assertThat(routing.headers().keySet()).containsExactly("x-user-id", "x-flag");
  }

  @Test
  void a_zone_without_the_keys_is_named_by_no_rule() throws ConfigException {
    assertThat(routing("eu", "zones: { eu: { routingHeaders: , senderDomains: [] } }"))
        .isEqualTo(ZoneRouting.NONE);
    assertThat(routing("default", "")).isEqualTo(ZoneRouting.NONE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "senderDomains: [a b.example]|senderDomains: 'a b.example' is not a domain; write example.com, or *.example.com for its subdomains",
        "senderDomains: ['*']|senderDomains: '*' is not a domain; write example.com, or *.example.com for its subdomains",
        "recipientDomains: ['x.*.example']|recipientDomains: 'x.*.example' is not a domain; write example.com, or *.example.com for its subdomains",
        "recipientDomains: ['[192.0.2.1]']|recipientDomains: '[192.0.2.1]' is not a domain; write example.com, or *.example.com for its subdomains",
        "recipientDomains: gmail.com|recipientDomains: expected a list like [a, b], found 'gmail.com'",
        "originAddresses: [192.0.2.1/24]|originAddresses: 192.0.2.1 has bits set beyond its prefix;"
            + " write 192.0.2.0/24",
        "originAddresses: [example.com]|originAddresses: 'example.com' is not a network; write"
            + " address/prefix, like 192.0.2.0/24",
        "routingHeaders: [x]|routingHeaders: expected keys and values, found a list",
        "routingHeaders: {'x y': 1}|routingHeaders.x y: a header's name has 1 to 100 printable ASCII"
            + " characters without :",
        "routingHeaders: {X-Sending-Zone: eu}|routingHeaders.X-Sending-Zone: X-Sending-Zone selects a zone by name without a rule; use another header here",
        "routingHeaders: {Bcc: a@b.example}|routingHeaders.Bcc: this header is removed from every"
            + " message; use another one",
        "routingHeaders: {x: ' '}|routingHeaders.x: is empty; give the header's whole value",
        "routingHeaders: {x: true}|routingHeaders.x: expected text or a number, found true",
        "routingHeaders: {x: }|routingHeaders.x: has no value; give one, or leave the key out for the"
            + " default",
        "routingHeaders: {x: {y: z}}|routingHeaders.x: expected a list like [a, b], found keys and"
            + " values",
        "routingHeaders: {x: \"a\\tb\"}|routingHeaders.x: 'a?b' contains a control character; header values must not",
        "senderDomain: [a.example]|senderDomain: unknown key; did you mean senderDomains?"
      })
  void what_cannot_be_used_is_refused_with_its_line(String key, String message) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> zones("zones:\n  eu:\n    " + key + "\n"))
        .withMessage("f:3: zones.eu." + message);
  }

  @Test
  void a_value_longer_than_any_header_needs_is_refused() {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(
            () -> zones("zones: { eu: { routingHeaders: { x: " + "v".repeat(256) + " } } }"))
        .withMessageEndingWith("is longer than 255 characters");
  }

  @Test
  void equal_keys_of_two_zones_contradict_each_other() {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() ->
            zones(
                """
                zones:
                  a:
                    routingHeaders: { x-user-id: [a, Bulk] }
                    senderDomains: [example.com, "*.example.com"]
                    recipientDomains:
                      - b\u00fccher.example
                    originAddresses: [192.0.2.0/24]
                  b:
                    routingHeaders: { X-User-ID: bulk }
                    senderDomains:
                      - example.net
                      - EXAMPLE.com
                      - "*.example.com"
                    recipientDomains: [xn--bcher-kva.example, example.com]
                    originAddresses: [192.0.2.0/24]
                """))
        .withMessage(
            """
            f:9: zones.b.routingHeaders.X-User-ID: 'x-user-id: bulk' is already routed to zone 'a' in line 3; remove it from one of the two
            f:12: zones.b.senderDomains: 'EXAMPLE.com' is already routed to zone 'a' in line 4; remove it from one of the two
            f:13: zones.b.senderDomains: '*.example.com' is already routed to zone 'a' in line 4; remove it from one of the two
            f:14: zones.b.recipientDomains: 'xn--bcher-kva.example' is already routed to zone 'a' in line 6; remove it from one of the two
            f:15: zones.b.originAddresses: '192.0.2.0/24' is already routed to zone 'a' in line 7; remove it from one of the two\
            """
                .stripIndent());
  }

  @Test
  void overlapping_keys_are_no_contradiction() throws ConfigException {
    assertThat(
            zones(
                """
                zones:
                  a: { senderDomains: ["*.example.com"], originAddresses: [192.0.2.0/24] }
                  b: { senderDomains: [www.example.com, "*.eu.example.com"], originAddresses: [192.0.2.0/25] }
                """))
        .containsOnlyKeys("a", "b", "default");
  }

  @Test
  @InTier(Tier.STRESS)
  void more_than_room_for_all_is_refused() {
    String domains =
        IntStream.range(0, 200_001).mapToObj(i -> "d" + i + ".de").collect(Collectors.joining(","));
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> zones("zones: { a: { senderDomains: [" + domains + "] } }"))
        .withMessage("f:1: zones.a.senderDomains: 200001 entries; expected at most 200000");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() ->
            zones(
                "zones: { a: { originAddresses: [192.0.2.0] }, b: { senderDomains: ["
                    + domains.substring(domains.indexOf(',') + 1)
                    + "] } }"))
        .withMessageContaining(
            "more than 200000 header values, addresses, domains and networks in all zones");
  }

  @ParameterizedTest
  @CsvSource({
    "'listen: \"127.0.0.1:0\"', true",
    "'listen: \"[::1]:0\"', true",
    "'listen: \"localhost:0\"', true",
    "'listen: \"0.0.0.0:0\", allow: [192.0.2.0/24]', false",
    "'listen: \"192.0.2.1:0\", allow: [192.0.2.0/24]', false",
    "'listen: \"192.0.2.1:0\", allow: [192.0.2.0/24], trustRouting: true', true",
    "'trustRouting: false', false"
  })
  void aListenerTrustsTheHeaderOnLoopbackUnlessItIsTold(String settings, boolean trusted)
      throws ConfigException {
    assertThat(
            ConfigLoader.parse("smtp: { " + settings + " }", "f").smtp().getFirst().trustRouting())
        .isEqualTo(trusted);
  }

  @ParameterizedTest
  @CsvSource({"maybe,'maybe'", "'\"true\"','true'", "1,'1'", "[true],a list", "'',nothing"})
  void trust_is_yes_or_no(String value, String found) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ConfigLoader.parse("smtp:\n  trustRouting: " + value, "f"))
        .withMessage(
            "f:2: smtp.trustRouting: expected true or false, found "
                + (found.contains(" ") || found.equals("nothing") ? found : "'" + found + "'"));
  }
}
