package io.mailraft.delivery.reply;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.mail.smtp.SmtpReply;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The newest shipped rules give real replies their model-labelled categories. */
class ClassifiedRepliesTest {
  private final RuleClassifier classifier = new RuleClassifier();

  @ParameterizedTest
  @CsvSource({"replies.tsv, 99", "replies-for-rules.tsv, 99", "replies-held-back.tsv, 95"})
  void most_replies_get_their_model_labelled_category(String file, int percentMin)
      throws Exception {
    classifier.use(List.of(), ShippedRules.NEWEST);
    List<String> wrong = new ArrayList<>();
    List<String> replies = read(file);
    for (String line : replies) {
      String[] columns = line.split("\t", -1);
      SmtpReply reply = reply(columns);
      Classification found = classifier.classify("", reply);
      if (!found.category().id().equals(columns[3])) {
        // Applications delete such recipients from their lists.
        assertThat(found.category()).as(line).isNotEqualTo(ReplyCategory.RECIPIENT_UNKNOWN);
        wrong.add(columns[3] + ", not " + found.category().id() + ": " + reply.text());
      }
    }
    assertThat(wrong).hasSizeLessThanOrEqualTo(replies.size() * (100 - percentMin) / 100);
  }

  private static List<String> read(String file) throws Exception {
    try (InputStream in = ClassifiedRepliesTest.class.getResourceAsStream(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().skip(1).toList();
    }
  }

  @Test
  void rare_replies_get_the_right_action_and_no_clear_block_bounces() throws Exception {
    classifier.use(List.of(), ShippedRules.NEWEST);
    List<String> wrong = new ArrayList<>();
    List<String> replies = read("replies-rare.tsv");
    for (String line : replies) {
      String[] columns = line.split("\t", -1);
      SmtpReply reply = reply(columns);
      Classification found = classifier.classify("", reply);
      ReplyCategory label = ReplyCategory.valueOf(columns[3].toUpperCase(Locale.ROOT));
      if (columns[5].equals("clear")) {
        assertThat(found.action()).as(line).isNotIn(ReplyAction.BOUNCE, ReplyAction.SWITCH_SOURCE);
      }
      if (found.category() != label
          && found.action() != ReplyMeaning.of(label).action(reply.permanent())) {
        wrong.add(line);
      }
    }
    assertThat(wrong).hasSizeLessThanOrEqualTo(replies.size() * 4 / 100);
  }

  private static SmtpReply reply(String[] columns) {
    return SmtpReply.parse(columns[0] + " " + (columns[1] + " " + columns[2]).strip());
  }
}
