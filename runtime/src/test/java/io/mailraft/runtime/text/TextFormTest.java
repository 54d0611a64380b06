package io.mailraft.runtime.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFormTest {
  @ParameterizedTest
  @ValueSource(strings = {"0-9", "a-z0-9_-", "!-9;-~", " -~", "A-Za-z0-9._+=-", "-"})
  void a_form_accepts_the_same_texts_as_a_regular_expression(String characters) {
    TextForm form = TextForm.of(characters, 1, 2);
    Pattern expression = Pattern.compile("[" + characters + "]{1,2}");
    for (char c = 0; c < 0x200; c++) {
      for (int length = 0; length <= 3; length++) {
        String text = String.valueOf(c).repeat(length);
        assertThat(form.matches(text)).as(text).isEqualTo(expression.matcher(text).matches());
      }
    }
  }
}
