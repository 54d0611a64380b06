package io.mailraft.delivery.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressCheckTest {
  @ParameterizedTest
  @CsvSource({
    "192.0.2.53, true, true",
    "127.0.0.53, true, false",
    "::1, true, false",
    "10.0.0.53, true, false",
    "192.168.0.53, true, false",
    "64:ff9b::10.0.0.53, true, false",
    "0.0.0.0, false, false",
    "fe80::53, false, false",
    "198.51.100.53, false, false"
  })
  void the_name_server_of_a_customer_must_be_public(
      String text, boolean ofOperator, boolean ofCustomer) {
    InetAddress address = InetAddress.ofLiteral(text);
    AddressCheck check =
        new AddressCheck(
            false, List.of(Cidr.parse("198.51.100.0/24")), List.of(Cidr.parse("10.0.0.0/8")));
    assertThat(check.allowsNameServer(address)).isEqualTo(ofOperator);
    check.refuseInternalNameServersIf(() -> true);
    assertThat(check.allowsNameServer(address)).isEqualTo(ofCustomer);
  }
}
