package io.mailraft.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.router.SkippedZone.Reason;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;

final class RouterTest {

  private static Router router() throws Exception {
    try (InputStream yaml = RouterTest.class.getResourceAsStream("zones.yaml")) {
      assertThat(yaml).isNotNull();
      String text = new String(yaml.readAllBytes(), StandardCharsets.UTF_8);
      return new Router(ClusterDocumentYaml.parse(text, "zones.yaml").zones());
    }
  }

  @ParameterizedTest(name = "{0} | {1} | {2} | {3}")
  @CsvFileSource(resources = "routing.csv", delimiter = '|')
  void a_message_goes_through_the_zone_of_the_table(ArgumentsAccessor row) throws Exception {
    ZoneDecision decision =
        router()
            .route(RoutedMessage.of(cell(row, 0), cell(row, 1), cell(row, 3)).submission())
            .decide(cell(row, 2));
    assertThat(decision.zone()).isEqualTo(cell(row, 4));
    assertThat(decision.rule().key()).isEqualTo(cell(row, 5));
    assertThat(decision.match()).isEqualTo(cell(row, 6));
    assertThat(decision.refused().stream().map(RouterTest::text).collect(Collectors.joining(", ")))
        .isEqualTo(cell(row, 7));
  }

  /**
   * Returns a cell of the table. The table is ASCII, so one other letter is written as a Java
   * escape.
   */
  private static String cell(ArgumentsAccessor row, int index) {
    return Optional.ofNullable(row.getString(index)).orElse("").replace("\\u00fc", "\u00fc");
  }

  @Test
  void zones_without_a_default_are_refused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Router(zones("bulk")))
        .withMessage("there is no zone 'default'");
  }

  @Test
  void a_later_change_of_the_map_does_not_reach_the_router() {
    Map<String, ZoneConfig> zones = zones("default", "bulk");
    Router built = new Router(zones);
    zones.remove("bulk");
    assertThat(built.zones()).containsExactly("bulk", "default");
    assertThat(
            built
                .route(RoutedMessage.of("X-Sending-Zone: bulk", "", "").submission())
                .decide("example.com")
                .zone())
        .isEqualTo("bulk");
  }

  @Test
  void one_message_may_go_through_several_zones() throws Exception {
    MessageRouter routing =
        router().route(RoutedMessage.of("X-Sending-Zone: nowhere", "", "192.0.2.5").submission());
    SkippedZone unknown = new SkippedZone("nowhere", RoutingRule.SENDING_ZONE, Reason.UNKNOWN);
    ZoneDecision byOrigin =
        new ZoneDecision("news", RoutingRule.ORIGIN_ADDRESSES, "192.0.2.0/24", List.of(unknown));
    assertThat(routing.decide("other.example")).isEqualTo(byOrigin);
    assertThat(routing.decide("gmail.example"))
        .isEqualTo(
            new ZoneDecision(
                "gmail", RoutingRule.RECIPIENT_DOMAINS, "gmail.example", List.of(unknown)));
    assertThat(routing.decide("third.example")).isEqualTo(byOrigin);
  }

  @Test
  void a_refused_name_is_safe_to_show() {
    Router router = new Router(zones("default"));
    String name = "\u001b[2J\ud83d" + "x".repeat(100_000);
    ZoneDecision decision =
        router
            .route(RoutedMessage.of("X-Sending-Zone: " + name, "", "").submission())
            .decide("example.com");
    assertThat(decision.refused())
        .containsExactly(
            new SkippedZone(
                "?[2J?" + "x".repeat(58) + "...", RoutingRule.SENDING_ZONE, Reason.UNKNOWN));
  }

  @Test
  void the_sender_domain_is_that_of_from_and_of_the_reverse_path_only_without_from() {
    assertThat(
            RoutedMessage.of("From: from.example", "a@path.example", "")
                .submission()
                .senderDomain())
        .contains("from.example");
    assertThat(RoutedMessage.of("", "a@Path.example", "").submission().senderDomain())
        .contains("path.example");
    assertThat(RoutedMessage.BLANK.submission().senderDomain()).isEmpty();
  }

  private static String text(SkippedZone skipped) {
    return skipped.zone() + " " + skipped.reason().text() + " at " + skipped.rule().key();
  }

  private static Map<String, ZoneConfig> zones(String... names) {
    Map<String, ZoneConfig> zones = new LinkedHashMap<>();
    for (String name : names) {
      zones.put(name, new ZoneConfig(name, 50, Optional.empty(), 25));
    }
    return zones;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '' | Ann+a@example.com | x@other.example | ann
          '' | bob@example.com | x@other.example | company
          '' | bob@sub.example.com | x@other.example | default
          '' | '' | x@other.example | notifications
          '' | ann@example.com | orders@example.net | ann
          '' | a@other.example | ORDERS+1@example.net | orders
          recipients | ann@example.com | orders@example.net | orders
          recipientDomains | ann@example.com | orders@example.net | partner
          """)
  void addresses_select_zones_in_the_order_of_the_document(
      String order, String sender, String recipient, String zone) throws Exception {
    var document =
        ClusterDocumentYaml.parse(
            """
            routingOrder: [%s]
            zones:
              ann: { senders: [ann@example.com] }
              company: { senders: ["@example.com"] }
              notifications: { senders: ["<>"] }
              orders: { recipients: [orders@example.net] }
              partner: { recipientDomains: [example.net] }
            """
                .formatted(order),
            "zones.yaml");
    MessageRouter routing =
        new Router(document.zones(), document.routingOrder())
            .route(RoutedMessage.of("", sender, "").submission());
    assertThat(routing.decide(recipient, recipient.substring(recipient.indexOf('@') + 1)).zone())
        .isEqualTo(zone);
  }
}
