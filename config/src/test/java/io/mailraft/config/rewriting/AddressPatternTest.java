package io.mailraft.config.rewriting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AddressPatternTest {
  private static Optional<List<String>> match(String pattern, String address) {
    int at = address.lastIndexOf('@');
    return AddressPattern.parse(pattern)
        .match(
            at < 0 ? address : address.substring(0, at),
            at < 0 ? Optional.empty() : Optional.of(address.substring(at + 1)));
  }

  @Test
  void an_address_matches_in_any_case() {
    assertThat(match("Root@WEB01.internal", "ROOT@web01.internal")).contains(List.of());
    assertThat(match("root@web01.internal", "root@web02.internal")).isEmpty();
    assertThat(match("root@web01.internal", "root")).isEmpty();
  }

  @Test
  void wildcards_keep_their_texts_in_order() {
    assertThat(match("*@*.internal", "Jane.Doe@db.eu.internal"))
        .contains(List.of("Jane.Doe", "db.eu"));
    assertThat(match("a*-*b@example.com", "aX-Y-Zb@example.com")).contains(List.of("X", "Y-Z"));
    assertThat(match("@example.org", "info@example.org")).contains(List.of("info"));
    assertThat(match("*+*@example.org", "joe+list@example.org")).contains(List.of("joe", "list"));
  }

  @Test
  void a_wildcard_needs_at_least_one_character() {
    assertThat(match("*@*.internal", "root@.internal")).isEmpty();
    assertThat(match("joe+*@example.org", "joe+@example.org")).isEmpty();
    assertThat(match("a*a@example.org", "a@example.org")).isEmpty();
    assertThat(match("*@*.internal", "root@internal")).isEmpty();
  }

  @Test
  void a_pattern_without_domain_matches_bare_names_only() {
    assertThat(match("root", "root")).contains(List.of());
    assertThat(match("*", "cron")).contains(List.of("cron"));
    assertThat(match("*", "cron@example.com")).isEmpty();
    assertThat(match("*@*", "cron")).isEmpty();
  }

  @Test
  void domains_in_other_scripts_match_their_ascii_form() {
    assertThat(match("*@*.bücher.example", "a@shop.xn--bcher-kva.example"))
        .contains(List.of("a", "shop"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "@",
        "a@",
        "a b@example.com",
        "a@exa mple.com",
        "**@example.com",
        "a@-.com",
        "a@b@"
      })
  void other_texts_are_rejected(String text) {
    assertThatThrownBy(() -> AddressPattern.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("'" + text + "'");
  }
}
