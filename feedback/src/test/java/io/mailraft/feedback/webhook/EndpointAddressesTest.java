package io.mailraft.feedback.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.List;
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
}
