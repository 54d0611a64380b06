package io.mailraft.runtime.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonTest {
  private static byte[] bytes(String withApostrophes) {
    return withApostrophes.replace('\'', '"').getBytes(ISO_8859_1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "['secret']",
        "{'a':secret}",
        "{'a':'secret'",
        "{} 'secret'",
        "{'secret':1,'secret':2}",
        "{'a':{'secret':1,'secret':2}}",
        "{'a':'secret\u00fc'}"
      })
  void anything_but_one_valid_object_is_refused_without_showing_it(String text) {
    assertThatThrownBy(() -> Json.parse(bytes(text)))
        .isExactlyInstanceOf(IOException.class)
        .hasNoCause()
        .hasMessageNotContaining("secret");
  }

  @Test
  void i13_depth_tokens_and_numbers_are_limited() throws IOException {
    assertThat(Json.parse(bytes("{'a':" + "[".repeat(15) + "]".repeat(15) + "}"))).hasSize(1);
    for (String value :
        List.of(
            "[".repeat(16) + "]".repeat(16), "[" + "1,".repeat(100_000) + "1]", "1".repeat(101))) {
      assertThatThrownBy(() -> Json.parse(bytes("{'a':" + value + "}")))
          .hasMessageContaining("more than 16 levels or 100000 JSON tokens");
    }
  }

  @Test
  void a_byte_order_mark_is_ignored() throws IOException {
    assertThat(Json.parse("\ufeff{\"a\":\"\u00fc\"}".getBytes(UTF_8)).path("a").asText())
        .isEqualTo("\u00fc");
  }

  @Test
  void a_record_is_written_in_its_order_and_without_nulls() {
    record Body(String z, @Nullable String missing, List<Integer> a) {}
    assertThat(Json.text(Json.of(new Body("", null, List.of()))))
        .isEqualTo("{\"z\":\"\",\"a\":[]}");
  }
}
