package io.mailraft.policy.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class RecipientEditsTest {
  private final RecipientEdits edits =
      new RecipientEdits(List.of(address("a@x.example"), address("b@x.example")));

  private static RecipientAddress address(String text) {
    return new RecipientAddress(
        text, text.substring(text.indexOf('@') + 1).toLowerCase(Locale.ROOT));
  }

  private List<String> addresses() {
    return edits.list().stream().map(RecipientAddress::address).toList();
  }

  @Test
  void a_replacement_keeps_the_position() {
    edits.add(address("c@x.example"), 9);
    edits.replace("a@x.example", address("d@x.example"));
    assertThat(addresses()).containsExactly("d@x.example", "b@x.example", "c@x.example");
    edits.replace("d@x.example", address("c@x.example"));
    assertThat(addresses()).containsExactly("b@x.example", "c@x.example");
    edits.replace("b@x.example", address("b@X.example"));
    assertThat(addresses()).containsExactly("b@X.example", "c@x.example");
  }

  @Test
  void a_mailbox_is_added_once_in_any_spelling_of_its_domain() {
    edits.add(address("a@X.EXAMPLE"), 2);
    assertThat(addresses()).containsExactly("a@x.example", "b@x.example");
    assertThatThrownBy(() -> edits.add(address("A@x.example"), 2))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("too many recipients: the limit is 2");
  }

  @Test
  void the_last_recipient_stays() {
    edits.remove("a@x.example");
    assertThatThrownBy(() -> edits.remove("a@x.example"))
        .hasMessage("a@x.example is not a recipient of the message");
    assertThatThrownBy(() -> edits.remove("b@x.example"))
        .hasMessage("b@x.example is the only recipient");
    assertThat(addresses()).containsExactly("b@x.example");
  }
}
