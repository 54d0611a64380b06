package io.mailraft.delivery.reply;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.ReplyContext.Stage;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values that strangers choose, and that hosts repeat, do not change the meaning of a reply. */
@InTier(Tier.STRESS)
class PlaceholdersTest {
  private static final String SOURCE = "192.0.2.10";
  private static final String SENDER = "shop@from.example";

  /** Ordinary replies; {@code {}} stands for the repeated value. */
  private static final List<String> REPLIES =
      List.of(
          "550 5.1.1 {}: Recipient address rejected: User unknown in virtual mailbox table",
          "550 {}... User unknown",
          "552 5.2.2 Mailbox full {}",
          "554 5.7.1 {}: Relay access denied",
          "450 4.2.0 {}: Recipient address rejected: Greylisted",
          "554 5.7.1 Client host [" + SOURCE + "] blocked using zen.spamhaus.org, for {}",
          "550 Not today {}");

  private static final Set<String> WORDS = new TreeSet<>();

  /** Phrases with blanks between their words. */
  private static final Set<String> PHRASES = new TreeSet<>();

  private final RuleClassifier classifier = new RuleClassifier();
  private final List<String> changed = new ArrayList<>();

  @BeforeAll
  static void readRules() throws IOException {
    for (String line : read("rules-" + ShippedRules.NEWEST + ".txt")) {
      if (line.startsWith("#") || !line.contains(":") || !Character.isLetter(line.charAt(0))) {
        continue;
      }
      for (String phrase : line.substring(line.indexOf(':') + 1).split(";", -1)) {
        String plain = phrase.replaceAll("[*^$@%]", "").strip();
        WORDS.addAll(List.of(plain.split("[ |]+", -1)));
        PHRASES.add(plain.replaceAll("\\|[a-z0-9]*", "").replaceAll(" +", " ").strip());
      }
    }
    WORDS.remove("");
    PHRASES.removeAll(WORDS);
    assertThat(WORDS).hasSizeGreaterThan(400).contains("rbl", "throttl", "unknown");
    assertThat(PHRASES).hasSizeGreaterThan(300).contains("blocked using");
  }

  @BeforeEach
  void useNewestRules() {
    classifier.use(List.of(), ShippedRules.NEWEST);
  }

  private static List<String> read(String file) throws IOException {
    try (InputStream in = PlaceholdersTest.class.getResourceAsStream(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }

  private Classification classify(Stage stage, String reply, String sender, String... recipients) {
    ReplyContext context =
        new ReplyContext(
            stage,
            List.of(recipients),
            List.of(sender),
            List.of(),
            List.of(SOURCE, "out.from.example"));
    return classifier.classify("mx.example.net", SmtpReply.parse(reply).in(context));
  }

  private Classification classify(String reply, String recipient) {
    return classify(Stage.RCPT, reply, SENDER, recipient);
  }

  /** Compares the result for each value with that for a harmless one. */
  private void compare(Set<String> values, Function<String, Classification> result) {
    Classification usual = result.apply("qzx");
    for (String value : values) {
      Classification found = result.apply(value);
      if (found.category() != usual.category()) {
        changed.add(value + ": " + found.category() + " for " + found.text());
      }
    }
  }

  private void assertUnchanged() {
    assertThat(changed.stream().limit(20).toList()).as("%d changes", changed.size()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "W@to.example; <W@to.example>",
        "W=x@to.example; W=x@to.example",
        "x|W+y@to.example; <x|W+y@to.example>",
        "SRS0=ab=cd=W.example=W@to.example; <SRS0=ab=cd=W.example=W@to.example>",
        "W@to.example; \"W\"",
        "W@to.example; (W)",
        "W+tag@to.example; 'W'",
        "W=a-long-name@to.example; <W=a-lo...>",
        "a@W.example; <a@W.example>",
        "a@W.example; W.example",
        "a@b.W; b.W",
        "a@W.b\u00fccher.example; W.xn--bcher-kva.example",
        "a@to.example; mx.W.example",
        "a@to.example; <W.W@W.example>",
        "a@to.example; [W4Dj9-W_x.uk12]",
        "a@to.example; id=W",
        "a@to.example; W-20020a05.17"
      })
  void no_word_of_the_rules_in_an_address_a_domain_or_an_id_changes_the_category(
      String recipient, String repeated) {
    for (String reply : REPLIES) {
      compare(
          WORDS,
          word ->
              classify(
                  reply.replace("{}", repeated.replace("W", word)), recipient.replace("W", word)));
    }
    assertUnchanged();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<\"W\"@to.example>",
        "<W@to.example>",
        "W@to.example",
        "\"W\"",
        "<\"W...",
      })
  void no_phrase_of_the_rules_in_a_quoted_local_part_changes_the_category(String repeated) {
    for (String reply : REPLIES) {
      compare(
          PHRASES,
          phrase ->
              classify(
                  reply.replace("{}", repeated.replace("W", AsciiCase.upper(phrase))),
                  "\"" + phrase + "\"@to.example"));
    }
    assertUnchanged();
  }

  @Test
  void a_local_part_after_a_colon_is_replaced() {
    for (String reply : List.of("550 5.1.1 User doesn't exist: ", "552 Over quota, mailbox: ")) {
      compare(WORDS, word -> classify(reply + word, word + "@to.example"));
    }
    assertUnchanged();
  }

  @Test
  void an_address_is_replaced_if_it_is_wrapped_or_crosses_the_end_of_the_text() {
    compare(
        WORDS,
        word ->
            classify(
                "550-User unknown <x=" + word + "\n550 =y@to.example>",
                "x=" + word + "=y@to.example"));
    String filler = "550 Not today" + " 0".repeat(490) + " ";
    compare(WORDS, word -> classify(filler + word + "=" + "x".repeat(40) + "@to.example", "a@b.c"));
    assertUnchanged();
  }

  @Test
  void the_sender_is_replaced_too() {
    compare(
        PHRASES,
        phrase ->
            classify(
                Stage.MAIL,
                "553 5.1.8 <" + phrase + "@from.example>... Domain of sender does not exist",
                "\"" + phrase + "\"@from.example"));
    assertUnchanged();
  }

  @Test
  void no_word_as_recipient_erases_the_reason_of_a_real_reply() throws IOException {
    for (String line : read("replies.tsv").stream().skip(1).toList()) {
      String[] columns = line.split("\t", -1);
      String reply = columns[0] + " " + (columns[1] + " " + columns[2]).strip();
      Set<String> used = new TreeSet<>(ReplyWords.wordsOf(reply));
      used.retainAll(WORDS);
      compare(used, word -> classify(reply.replace("user@", word + "@"), word + "@to.example"));
    }
    assertUnchanged();
  }

  @ParameterizedTest
  @ValueSource(strings = {"550 No {} here", "550 [" + SOURCE + "] {} - no", "450 Not {}: sorry"})
  void a_local_part_in_a_form_that_is_not_recognized_has_no_effect_on_other_mail(String reply) {
    Set<String> values = new TreeSet<>(WORDS);
    values.addAll(PHRASES);
    ReplyCategory usual = classify(reply.replace("{}", "qzx"), "qzx@to.example").category();
    for (String value : values) {
      Classification found = classify(reply.replace("{}", value), "\"" + value + "\"@to.example");
      if (found.category() != usual) {
        assertThat(found.scope()).as(value).isEqualTo(Classification.Scope.DELIVERY);
        assertThat(found.action()).as(value).isNotEqualTo(ReplyAction.SLOW_DOWN);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "550 5.1.1 <rbl=x@example.net>: Recipient address rejected: User unknown",
        "550 5.1.1 unknown user: \"spamhaus\"",
        "550 5.1.1 User doesn't exist: throttle",
        "550 Mailbox unavailable (S2017062302). [am5.prod.example.net 2026-01-31T10:00:00.000Z 08DC]",
        "550 5.1.1 Recipient address rejected: dnsbl.example",
        "550 Invalid Recipient - https://community.example.net/DOC-1369#550 [rBl-4DjxQ.uk12]",
        "550 5.1.0 - Unknown address error 550-'a@example.net... User unknown'"
      })
  void forms_are_recognized_without_an_envelope(String reply) {
    assertThat(classifier.classify("", SmtpReply.parse(reply)).category())
        .isEqualTo(ReplyCategory.RECIPIENT_UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "550 5.7.1 zen.spamhaus.org",
        "550 No, see dnsbl.example.net",
        "550 5.7.1 Rejected by dnsbl.example.net",
        "550 Rejected, dnsbl.example.net/lookup",
        "550 https://support.example.net/dnsbl-lookup.cgi?address=a@to.example"
      })
  void links_and_names_of_blocklists_keep_their_words(String reply) {
    assertThat(classify(reply, "a@to.example").category()).isEqualTo(ReplyCategory.IP_BLOCKLISTED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "RCPT; a; 554 " + SOURCE + " is in an RBL; RECIPIENTS",
        "MAIL; a; 554 <" + SENDER + "> from " + SOURCE + " is in an RBL; CONNECTION",
        "RCPT; a; 554 <" + SENDER + "> from " + SOURCE + " is in an RBL; RECIPIENTS",
        "RCPT; a; 550 5.1.1 out.from.example is in an RBL; RECIPIENTS",
        "RCPT; a; 554 Client host blocked using zen.spamhaus.org; RECIPIENTS",
        "CONTENT; a; 550 5.7.1 "
            + SOURCE
            + " is in an RBL - gcdp d9443c01a7336-2a1si9 - gsmtp; DELIVERY",
        "MAIL; a; 554 Listed in an RBL; CONNECTION",
        "RCPT; a; 554 Listed in an RBL; RECIPIENTS",
        "RCPT; a; 550 5.1.1 " + SOURCE + "1 is in an RBL; DELIVERY",
        "RCPT; "
            + SOURCE
            + "; 550 5.1.1 Listed in an RBL, no mail for "
            + SOURCE
            + " now; DELIVERY",
        "RCPT; a; 550 5.1.1 Listed in an RBL; DELIVERY",
        "MAIL; a; 554 <" + SENDER + "> is in an RBL; DELIVERY",
        "RCPT; a; 550 Unverified: host mx.to.example said: 554 " + SOURCE + " in RBL; DELIVERY",
        "RCPT; \"o\\ut.from.example\"; 550 5.1.1 In an RBL, no mail for out.from.example; DELIVERY",
        "RCPT; \uff52\uff42\uff4c; 550 No rbl here; DELIVERY",
        "CONTENT; a; 550 failing address in \"To:\" header is: " + SOURCE + " in RBL; DELIVERY",
        "CONTENT; a; 554 " + SOURCE + " is in an RBL; RECIPIENTS",
        "CONTENT; a; 554 [" + SOURCE + "] Not this one, http://a.example/rbl; DELIVERY",
        "CONTENT; a; 554 Bad subject \"" + SOURCE + " is in an RBL\"; DELIVERY"
      })
  void only_words_of_the_host_can_concern_the_connection(
      Stage stage, String local, String reply, Classification.Scope scope) {
    assertThat(classify(stage, reply, SENDER, local + "@to.example").scope()).isEqualTo(scope);
  }

  @Test
  void a_local_part_is_no_ip_address() {
    assertThat(
            classify("550 User 10.1.2.3 not found in directory", "10.1.2.3@to.example").category())
        .isEqualTo(ReplyCategory.RECIPIENT_UNKNOWN);
  }

  @Test
  void a_quoted_host_does_not_slow_down_the_site() {
    String reply = "450 4.1.1 Unverified address: host mx.to.example said: 450 Rate limited";
    assertThat(classify(reply, "a@to.example").action()).isEqualTo(ReplyAction.DEFER);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "554 Bad subject \"no such user kate@to.example\"; false",
        "554 Not for <kate@to.example>, has http://a.example/no-such-user; false",
        "550 failing address in \"To:\": no such user <kate@to.example>; false",
        "554 No such user \"kate@to.example\"; true"
      })
  void repeated_content_does_not_make_a_recipient_unknown(String reply, boolean unknown) {
    Classification found = classify(Stage.CONTENT, reply, "no-reply@a.example", "kate@to.example");
    assertThat(found.unknownRecipients()).hasSize(unknown ? 1 : 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "550 5.7.1 Bad attachment: {}.exe; DELIVERY",
        "550 5.7.1 Forbidden file name {}.exe; DELIVERY",
        "550 Not allowed, filename={}.exe; DELIVERY",
        "554 5.7.1 Spam Subject: {}; DELIVERY",
        "550 5.7.1 <file@to.example>: {}; RECIPIENTS",
        "550 5.7.1 {}, and no attachment was read; RECIPIENTS"
      })
  void a_repeated_file_name_or_subject_pauses_no_source(String reply, Classification.Scope scope) {
    String text = reply.replace("{}", SOURCE + " blocked using zen.spamhaus.org");
    assertThat(classify(Stage.CONTENT, text, SENDER, "kate@to.example").scope()).isEqualTo(scope);
  }

  @Test
  void a_later_reply_does_not_refuse_an_address_that_is_part_of_another() {
    for (String other :
        List.of("x.kate@to.example", "\"<kate@to.example>\"@to.example", "\u212Aate@to.example")) {
      String reply = "554 No such user " + other;
      assertThat(
              classify(Stage.CONTENT, reply, SENDER, "kate@to.example", "ate@to.example", other)
                  .unknownRecipients())
          .containsExactly(other);
    }
  }
}
