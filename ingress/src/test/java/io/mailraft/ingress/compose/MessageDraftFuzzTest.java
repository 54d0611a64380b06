package io.mailraft.ingress.compose;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.address.NamedAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fuzz tests of the JSON reader and the message composer with Jazzer. By default only the inputs in
 * the resources are tested. With {@code JAZZER_FUZZ=1}, Jazzer generates further inputs until its
 * time limit ({@code docs/send/zonemta-api.md}).
 */
@InTier(Tier.STRESS)
class MessageDraftFuzzTest {
  private static final Pattern FIELD = Pattern.compile("[!-9;-~]+:(| .*)|[ \\t].*\\S.*");
  private static final int LINE_OCTETS_MAX = 998;

  /** Fields that must occur exactly once in a message. */
  private static final List<String> ONCE =
      List.of("from", "sender", "to", "cc", "reply-to", "subject", "message-id", "mime-version");

  @TempDir private Path directory;

  /** Every input must yield a valid message or be rejected with a reason. */
  @FuzzTest
  void a_body_becomes_a_sound_message_or_a_refusal(byte[] body) throws IOException {
    try {
      DraftComposer composer = new DraftComposer(directory);
      byte[] message = composer.bytes(body);
      // A raw message is not composed. The submission checks it, like one that arrives by SMTP.
      if (!composer.with(body, MessageDraft::isRaw)) {
        assertValid(message);
      }
    } catch (InputException e) {
      assertThat(e.getMessage()).isNotBlank();
    }
  }

  /** Every input must yield mailboxes that are parsed again to the same result, or be rejected. */
  @FuzzTest
  void an_address_list_is_read_or_refused(byte[] bytes) throws InputException {
    List<NamedAddress> read;
    try {
      read = AddressList.parse("to", new String(bytes, StandardCharsets.UTF_8));
    } catch (InputException e) {
      assertThat(e.getMessage()).startsWith("to: ");
      return;
    }
    for (NamedAddress namedAddress : read) {
      for (Mailbox mailbox : namedAddress.mailboxes()) {
        assertThat(AddressList.parse("again", new Mailbox("", mailbox.address(), "").header()))
            .extracting(again -> again.mailboxes().getFirst().address())
            .containsExactly(mailbox.address());
      }
    }
  }

  private static void assertValid(byte[] message) {
    String text = new String(message, StandardCharsets.ISO_8859_1);
    assertThat(text.replace("\r\n", "")).doesNotContain("\r").doesNotContain("\n");
    for (String line : text.split("\r\n", -1)) {
      assertThat(line.length()).as(line).isLessThanOrEqualTo(LINE_OCTETS_MAX);
    }
    int end = text.indexOf("\r\n\r\n");
    assertThat(end).as("end of the header section in %s", text).isPositive();
    String header = text.substring(0, end);
    for (String line : header.split("\r\n", -1)) {
      assertThat(FIELD.matcher(line).matches()).as("header line: %s", line).isTrue();
    }
    String lowered = "\r\n" + header.toLowerCase(Locale.ROOT);
    for (String name : ONCE) {
      assertThat(lowered.split("\r\n" + name + ":", -1).length).as(name).isLessThanOrEqualTo(2);
    }
  }
}
