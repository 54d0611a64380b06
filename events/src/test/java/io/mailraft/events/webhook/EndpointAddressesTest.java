package io.mailraft.events.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.DnsResolver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EndpointAddressesTest {
  /** Forms of loopback and private addresses, and addresses of the metadata services of clouds. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "2130706433",
        "127.1",
        "0.0.0.0",
        "::",
        "::1",
        "::127.0.0.1",
        "::ffff:10.0.0.1",
        "::ffff:0:10.0.0.1",
        "64:ff9b::10.0.0.1",
        "2002:a00:1::1",
        "100.100.100.200",
        "168.63.129.16",
        "169.254.169.254",
        "fd00:ec2::254",
      })
  void an_address_that_is_not_public_needs_permission(String text) {
    InetAddress address = InetAddress.ofLiteral(text);
    assertThat(EndpointAddresses.isAllowed(address, List.of())).isFalse();
    assertThat(
            EndpointAddresses.isAllowed(
                address, List.of(new Cidr(address, address.getAddress().length * 8))))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"8.8.8.8", "172.32.0.1", "2606:4700::1"})
  void a_public_address_is_allowed(String text) {
    assertThat(EndpointAddresses.isAllowed(InetAddress.ofLiteral(text), List.of())).isTrue();
  }

  @Test
  void the_endpoint_of_an_account_cannot_lead_into_a_refused_network() throws Exception {
    assertThat(find("172.32.0.1", List.of())).hasSize(1);
    assertThatThrownBy(() -> find("172.32.0.1", List.of(Cidr.parse("172.32.0.0/24"))))
        .hasMessageContaining("no public address");
  }

  @Test
  void an_address_with_leading_zeros_is_an_error_of_the_endpoint() throws Exception {
    assertThat(find("[2606:4700::1]", List.of())).hasSize(1);
    assertThatThrownBy(() -> find("0172.32.0.1", List.of())).isInstanceOf(IOException.class);
  }

  private static List<InetAddress> find(String host, List<Cidr> refused) throws Exception {
    // No connection is opened, and an address needs no lookup.
    DnsResolver dns =
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", 9)), Duration.ofSeconds(1)),
            ForkJoinPool.commonPool());
    WebhookConfig endpoint =
        new WebhookConfig(
            "shop",
            URI.create("http://" + host + "/"),
            List.of(),
            WebhookConfig.Format.STANDARD,
            EventFilter.ALL,
            1,
            1000,
            Duration.ofSeconds(1),
            List.of(),
            SecretHeaders.NONE,
            List.of(),
            Optional.of(new WebhookConfig.Owner("shop", Duration.ofDays(1), 0, 0)));

    return new EndpointAddresses(dns, refused).find(endpoint);
  }
}
