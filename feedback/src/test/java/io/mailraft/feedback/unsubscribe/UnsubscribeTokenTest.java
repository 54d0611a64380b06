package io.mailraft.feedback.unsubscribe;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.model.MessageId;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.Test;

class UnsubscribeTokenTest {
  private static final byte[] KEY = new byte[32];
  private static final UnsubscribeToken TOKEN =
      new UnsubscribeToken(
          20_000,
          new MessageId(1, 0),
          7,
          true,
          "shop:7kq2m4xw9d",
          "news",
          "\u00fc@example.net",
          "example.com");

  @Test
  void a_token_has_all_its_fields_and_shows_none() {
    String text = TOKEN.seal(KEY);
    assertThat(UnsubscribeToken.open(text, KEY)).contains(TOKEN);
    assertThat(new String(Base64.getUrlDecoder().decode(text), StandardCharsets.ISO_8859_1))
        .doesNotContain("shop", "news", "example");
  }

  @Test
  void a_changed_or_shortened_token_and_one_of_another_key_are_invalid() {
    byte[] sealed = Base64.getUrlDecoder().decode(TOKEN.seal(KEY));
    for (int i = 0; i < sealed.length; i++) {
      byte[] changed = sealed.clone();
      changed[i] ^= 1;
      assertThat(UnsubscribeToken.open(Base64.getUrlEncoder().encodeToString(changed), KEY))
          .isEmpty();
      assertThat(
              UnsubscribeToken.open(
                  Base64.getUrlEncoder().encodeToString(Arrays.copyOf(sealed, i)), KEY))
          .isEmpty();
    }
    assertThat(UnsubscribeToken.open(TOKEN.seal(new byte[] {1}), KEY)).isEmpty();
  }

  @Test
  void a_url_is_folded_only_if_its_line_would_be_too_long() {
    assertThat(UnsubscribeLinks.fields("a".repeat(970)).lines()).hasSize(2);
    assertThat(UnsubscribeLinks.fields("a".repeat(2_500)).lines())
        .hasSize(4)
        .allMatch(line -> line.length() <= 998);
  }
}
