package io.mailraft.config.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.rewriting.AddressPattern;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AsciiCaseTest {
  @Test
  void ascii_letters_are_folded() {
    assertThat(AsciiCase.lower("@AZ[`az{")).isEqualTo("@az[`az{");
    assertThat(AsciiCase.upper("@AZ[`az{")).isEqualTo("@AZ[`AZ{");
    assertThat(AsciiCase.equal("Kate@Example.net", "kATE@example.NET")).isTrue();
    assertThat(AsciiCase.equal("kate@example.net", "kate@example.ne")).isFalse();
    assertThat(AsciiCase.startsWith("SRS0=x", "srs0")).isTrue();
    assertThat(AsciiCase.startsWith("SRS", "srs0")).isFalse();
  }

  @Test
  void no_other_character_changes() {
    StringBuilder others = new StringBuilder();
    for (int c = 0x80; c <= Character.MAX_VALUE; c++) {
      others.append((char) c);
    }
    assertThat(AsciiCase.lower("A" + others)).isEqualTo("a" + others);
    assertThat(AsciiCase.upper("a" + others)).isEqualTo("A" + others);
    assertThat(AsciiCase.equal("\u0131da", "Ida")).isFalse();
  }

  @Test
  void a_pattern_does_not_match_an_address_with_the_kelvin_sign() {
    AddressPattern pattern = AddressPattern.parse("kate@example.net");
    assertThat(pattern.match("KATE", Optional.of("example.net"))).isPresent();
    assertThat(pattern.match("\u212Aate", Optional.of("example.net"))).isEmpty();
  }
}
