package io.mailraft.mail.address;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.mail.header.HeaderFields;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FromDomainTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "a@shop.example | shop.example",
        "<a@Shop.EXAMPLE> | shop.example",
        "<a@shop.example.> | shop.example",
        "\"A, <x@no.example>\" <a@shop.example> | shop.example",
        "A (x@no.example) <a@shop.example>, b@other.example | shop.example",
        "\"a@b\"@shop.example | shop.example",
        "a@shop.example (Ann (nested) b@no.example) | shop.example",
        "team: a@shop.example, b@other.example; | shop.example",
        "Ann, a@shop.example | shop.example",
        "\"quo\\\"te\" <a@shop.example> | shop.example",
        "a@b\u00fccher.example | xn--bcher-kva.example",
      })
  void finds_the_domain_of_the_first_mailbox(String value, String domain) {
    assertThat(FromDomain.of(value)).contains(domain);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Ann",
        "undisclosed:;",
        "<>",
        "a@",
        "a@.",
        "a@..b",
        "a@x\r\ny",
        "a@x/y",
        "a@[192.0.2.1]"
      })
  void values_without_a_domain_yield_nothing(String value) {
    assertThat(FromDomain.of(value)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "Ann <a@shop.example> | shop.example",
        "a@shop.example, \"B, c@no.example\" <b@other.example> | shop.example other.example",
        "ceo@bank.example <a@shop.example> | bank.example shop.example",
        "team: a@shop.example; (x@no.example) | shop.example",
        "a@shop.example .bank.example | invalid shop.example.bank.example",
        "a@ (no) shop.example. | shop.example",
        "\"a@b\"@shop.example | shop.example",
        "a@[192.0.2.1] | [192.0.2.1]",
        "a@x/y | invalid",
        "\"Ann <a@bank.example> | invalid",
        "Ann | ``",
        "\"a@bank.example\" | invalid",
        "a\uFF20bank.example | invalid",
        "=?utf-8?q?a=40bank.example?= | invalid",
      })
  void finds_the_domains_of_all_addresses(String value, String domains) {
    assertThat(
            FromDomain.all(value).stream()
                .map(domain -> domain.isEmpty() ? "invalid" : domain)
                .collect(Collectors.joining(" ")))
        .isEqualTo(domains);
  }

  @ParameterizedTest
  @ValueSource(strings = {"=?utf-8?b?QW5uYQ==?= ", "\"a@b\" "})
  void i13_a_very_long_name_counts_as_malformed(String word) {
    assertThat(FromDomain.all(word + "<a@shop.example>")).containsExactly("shop.example");
    assertThat(FromDomain.all(word.repeat(400) + "<a@shop.example>")).hasSizeGreaterThan(1);
  }

  @Test
  void i12_the_sender_check_sees_each_domain_of_a_valid_address_list() {
    List<String> pieces =
        List.of(
            "a@b.example",
            "<c@d.example>",
            "e@f.example",
            "Ann ",
            "\"",
            "(",
            ")",
            "[",
            "]",
            "\\",
            ",",
            ";",
            "g:",
            " ",
            "=?utf-8?q?",
            "?=");
    int compared = 0;
    for (int seed = 0; seed < 30_000; seed++) {
      Random random = new Random(seed);
      StringBuilder value = new StringBuilder();
      for (int i = random.nextInt(8); i >= 0; i--) {
        value.append(pieces.get(random.nextInt(pieces.size())));
      }
      List<String> checked = FromDomain.all(value.toString());
      for (String address :
          HeaderFields.parse(("From:" + value).getBytes(UTF_8)).addresses("from")) {
        // The empty text stands for an invalid domain, which restricted accounts cannot use.
        assertThat(checked)
            .as("%s", value)
            .containsAnyOf(address.substring(address.lastIndexOf('@') + 1), "");
        compared++;
      }
    }
    assertThat(compared).isGreaterThan(1_000);
  }
}
