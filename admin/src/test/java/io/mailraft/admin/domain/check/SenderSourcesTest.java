package io.mailraft.admin.domain.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.router.Router;
import io.mailraft.security.account.DomainOwners;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Sources that may carry mail of a domain. */
class SenderSourcesTest {
  private static final String ZONES =
      """
      zones:
        default: {}
        offers:
          senderDomains: [offers.example.com]
          pool: [{ address: 192.0.2.11, name: offers.example.com, publicAddress: 198.51.100.11 }]
        receipts:
          routingHeaders: { x-class: receipt }
          pool: [{ address: 192.0.2.12 }]
        mailbox:
          recipientDomains: [mailbox.example]
          pool: [{ address: 192.0.2.13 }]
        other:
          senderDomains: [example.org]
          pool: [{ address: 192.0.2.14 }]
        pods:
          senderDomains: [pods.example.com]
          pool: [{ node: n2, name: n2.example.com, publicAddress: 198.51.100.7 }]
        proxied:
          senderDomains: [proxied.example.com]
          pool: [{ address: 198.51.100.9, name: out.example.com, proxy: { socks5: "10.0.0.6:1080" } }]
        relay:
          host: relay.example
          recipientDomains: [relayed.example]
      """;

  private static List<String> sources(String domain, String... addresses) throws Exception {
    ClusterDocumentSettings settings = ClusterDocumentYaml.parse(ZONES, "zones");
    NodeRecord node =
        new NodeRecord(
            0, "n1", 1, 1, NodeAddresses.newBuilder().addAllSources(List.of(addresses)).build());
    return new SenderSources(
            settings.zones(),
            new Router(settings.zones()),
            new ClusterState(1, Map.of("n1", node), new ClusterDocument(1, ZONES, "", 0)),
            List.of(InetAddress.ofLiteral("192.0.2.99")),
            "n1",
            Map.of("n1", "mail.example.com")::get,
            List.of(),
            DomainOwners.NONE)
        .of(domain).stream()
            .map(source ->
                source.zone() + " " + source.publicAddress().getHostAddress() + " " + source.helo())
            .toList();
  }

  @Test
  void all_zones_that_the_rules_can_select_count() throws Exception {
    String[] addresses = {"192.0.2.10", "192.0.2.11", "192.0.2.12", "192.0.2.13", "192.0.2.14"};
    assertThat(sources("example.com", addresses))
        .containsExactly(
            "default 192.0.2.10 mail.example.com",
            "receipts 192.0.2.12 mail.example.com",
            "mailbox 192.0.2.13 mail.example.com");
    assertThat(sources("offers.example.com", addresses))
        .containsExactly(
            "offers 198.51.100.11 offers.example.com", "receipts 192.0.2.12 mail.example.com");
  }

  @Test
  void a_source_named_by_its_node_can_have_a_public_address() throws Exception {
    assertThat(sources("pods.example.com", "10.0.0.7"))
        .contains("pods 198.51.100.7 n2.example.com");
  }

  @Test
  void a_source_with_a_proxy_has_the_address_of_the_proxy() throws Exception {
    assertThat(sources("proxied.example.com", "10.0.0.7"))
        .contains("proxied 198.51.100.9 out.example.com");
  }

  @Test
  void without_addresses_in_the_settings_the_default_route_counts() throws Exception {
    assertThat(sources("example.com")).contains("default 192.0.2.99 mail.example.com");
  }
}
