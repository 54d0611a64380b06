package io.mailraft.config.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressFilterTest {
  @Test
  void index_rows_of_addresses_that_were_stored_as_typed_are_searched_too() {
    assertThat(AddressFilter.parse("Bob@BÜCHER.example").spellings())
        .containsExactly("bob@bÜcher.example", "bob@xn--bcher-kva.example", "bob@bücher.example");
    assertThat(AddressFilter.parse("bob@xn--bcher-kva.example").matches("Bob@BÜCHER.example"))
        .isTrue();
    assertThat(AddressFilter.parse("Bob@Example.net").spellings())
        .containsExactly("bob@example.net");
  }

  @Test
  void an_invalid_address_finds_only_itself() {
    AddressFilter filter = AddressFilter.parse("john doe@example.com");

    assertThat(filter.matches("John Doe@example.com")).isTrue();
    assertThat(filter.matches("doe@example.com")).isFalse();
    assertThat(filter.matches("\"john doe\"@example.com")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "ann", "example.com", "@", "@a..example", "@a.example:b@c.example"})
  void other_texts_are_refused(String text) {
    assertThatThrownBy(() -> AddressFilter.parse(text)).hasMessageContaining("is neither");
  }
}
