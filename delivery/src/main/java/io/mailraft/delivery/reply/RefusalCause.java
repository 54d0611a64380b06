package io.mailraft.delivery.reply;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.mail.smtp.ReplyContext;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Cause of a refusal if the host is a fixed next hop. Such a host also refuses mail because of the
 * operator's account, and often in the words for a mailbox: "account disabled", "quota exceeded".
 */
public enum RefusalCause {
  /** Clearly this recipient or this message. */
  DELIVERY,
  /** A sending limit. */
  LIMIT,
  /** An account that may be that of the operator. */
  ACCOUNT,
  /** Anything else. */
  UNKNOWN;

  private static final List<Phrase> SENDING_LIMIT =
      phrases(
          "send|sending|submission|relay|outgoing|outbound|messaging * limit|limits|quota",
          "daily|hourly|weekly|monthly * limit|limits|quota|allowance",
          "emails|messages|mails|recipients|failures * per hour|day|week|month",
          "credit|credits",
          "submissionquotaexceeded*");

  /** Words for the rate at which one mailbox gets mail. */
  private static final List<Phrase> RECEIVING = phrases("receive|receiving|received");

  private static final List<Phrase> OWN_ACCOUNT =
      phrases(
          "your * account|mailbox|domain|tenant|plan|subscription|quota|limit",
          "sending|outgoing|outbound * paused|suspended|disabled|blocked|hold",
          "for sending|outgoing|outbound",
          "outboundspam*",
          "bad outbound sender",
          "domain|account * not allowed to send",
          "unpaid|billing|payment|invoice|trial");

  private static final List<Phrase> SOME_ACCOUNT =
      phrases(
          "suspended|disabled|deactivated|locked|paused|frozen|quota|limit|limits",
          "account|tenant * blocked|banned|closed|expired|inactive|restricted|review|threshold");

  /** Without a status code, only these words show that the account is that of the recipient. */
  private static final List<Phrase> MAILBOX = phrases("mailbox|inbox|maildir|mailfolder");

  /** Words with which a refusal of a recipient turns to the client's right to send. */
  private static final List<Phrase> CLIENT =
      phrases(
          "authenticated user|account|as", "relay|relaying * denied|permitted|allowed|prohibited");

  /** Without these words, spam or a virus can be the reason for a block of all mail. */
  private static final List<Phrase> THIS_MESSAGE =
      phrases(
          "message|mail|email|content|body|attachment|file|url|link|score|probability|infected",
          "detected|found");

  /** Before the content, other words about spam judge the sender. */
  private static final List<Phrase> SPAM = phrases("message * as spam");

  private static final List<Phrase> VIRUS = phrases("virus|viruses|malware|trojan|infected");

  private static final List<Phrase> FORM =
      phrases("header|headers", "line|lines * too long", "bare lf|cr|newline|linefeed*");

  /** Words with which a refusal of the content turns to its sender. */
  private static final List<Phrase> SENDER =
      phrases(
          "account|sender|user|client|outgoing|outbound|suspicion|abuse|complaint*|reputation",
          "from your|address|header",
          "scanner * unavailable|failed|error");

  /** Subjects and details of RFC 3463 and RFC 7505 for the address or mailbox of a recipient. */
  private static final Set<String> OF_RECIPIENT =
      Set.of(".1.1", ".1.2", ".1.3", ".1.4", ".1.6", ".1.10", ".2.1", ".2.2");

  private static List<Phrase> phrases(String... texts) {
    return Stream.of(texts).map(Phrase::parse).toList();
  }

  private static boolean has(ReplyWords reply, List<Phrase> phrases) {
    return phrases.stream().anyMatch(phrase -> phrase.isIn(reply.words()));
  }

  /**
   * Returns the cause of a refusal.
   *
   * @param refusesRecipient whether the reply answers or names a recipient, and not the sender
   */
  static RefusalCause of(
      ReplyText text, ReplyContext context, ReplyCategory category, boolean refusesRecipient) {
    ReplyWords words = new ReplyWords(text.withoutLinks());
    if (category == ReplyCategory.MESSAGE_TOO_LARGE) {
      return DELIVERY;
    }
    if (category == ReplyCategory.RATE_LIMITED || has(words, SENDING_LIMIT)) {
      return refusesRecipient && has(words, RECEIVING) ? DELIVERY : LIMIT;
    }
    if (has(words, OWN_ACCOUNT)) {
      return ACCOUNT;
    }
    if ((refusesRecipient
            && !has(words, CLIENT)
            && isAboutRecipient(text, context, words, category))
        || isAboutContent(context, words, category)) {
      return DELIVERY;
    }
    return has(words, SOME_ACCOUNT) ? ACCOUNT : UNKNOWN;
  }

  private static boolean isAboutRecipient(
      ReplyText text, ReplyContext context, ReplyWords words, ReplyCategory category) {
    return (!words.status().isEmpty() && OF_RECIPIENT.contains(words.status().substring(1)))
        || switch (category) {
          case RECIPIENT_UNKNOWN -> true;
          case MAILBOX_FULL, INACTIVE -> has(words, MAILBOX);
          case ROUTING_DNS -> context.recipients().stream().anyMatch(text::namesAddress);
          default -> false;
        };
  }

  private static boolean isAboutContent(
      ReplyContext context, ReplyWords words, ReplyCategory category) {
    return (context.stage() == ReplyContext.Stage.CONTENT
            || (context.stage() == ReplyContext.Stage.RCPT && has(words, SPAM)))
        && !has(words, SENDER)
        && (((category == ReplyCategory.SPAM_CONTENT || has(words, VIRUS))
                && has(words, THIS_MESSAGE))
            || (category == ReplyCategory.PROTOCOL_ERROR && has(words, FORM))
            // RFC 3463: subject 6 is the content, and 5.4.6 a loop.
            || words.status().startsWith(".6.", 1)
            || words.status().equals("5.4.6"));
  }
}
