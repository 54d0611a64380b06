package io.mailraft.delivery.reply;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replies of providers and relays, model-labelled. */
final class RefusalCauseTest {
  private static RefusalCause cause(ReplyContext.Stage stage, String text) {
    ReplyContext context =
        new ReplyContext(
            stage, List.of("bob@example.net"), List.of("shop@example.com"), List.of(), List.of());
    return new RuleClassifier().classify("", SmtpReply.parse(text).in(context)).cause();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          LIMIT   | 550 5.4.5 Daily user sending limit exceeded.
          LIMIT   | 550 5.4.5 Daily SMTP relay limit exceeded for user.
          LIMIT   | 550 5.1.90 Your message can't be sent because you've reached your daily limit for message recipients.
          LIMIT   | 550 5.7.233 Your message can't be sent because your tenant exceeded its daily limit for sending email to external recipients
          LIMIT   | 554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException; Failed to process message
          LIMIT   | 550 5.2.2 Submission quota exceeded
          LIMIT   | 554 Message rejected: Daily message quota exceeded
          LIMIT   | 550 Maximum credits exceeded
          LIMIT   | 552 Message would take you over your relay quota of 500
          LIMIT   | 550 Domain example.com has exceeded the max emails per hour (250/200 (125%)) allowed. Message discarded.
          LIMIT   | 550 Domain example.com has exceeded the max defers and failures per hour (5/5 (100%)) allowed.
          LIMIT   | 550 Requested action not taken: mailbox unavailable Mail send limit exceeded.
          ACCOUNT | 554 5.7.1 Your account is disabled
          ACCOUNT | 550 Account disabled
          ACCOUNT | 550 5.2.1 Your mailbox is suspended
          ACCOUNT | 554 Message rejected: Sending paused for this account.
          ACCOUNT | 550 Domain example.com is not allowed to send: Account disabled
          ACCOUNT | 550 5.2.1 Mailbox disabled for sending
          ACCOUNT | 550 5.7.1 Mailbox is blocked for outgoing mail
          ACCOUNT | 550 5.1.8 Access denied, bad outbound sender
          LIMIT   | 550 5.7.705 Access denied, tenant has exceeded threshold
          ACCOUNT | 554 5.2.0 STOREDRV.Submission.Exception:OutboundSpamException; Failed to process message
          ACCOUNT | 550 Outgoing mail from "shop@example.com" has been suspended.
          ACCOUNT | 554 5.7.1 <bob@example.net>: Recipient address rejected: Policy Rejection- Quota Exceeded
          UNKNOWN | 554 5.7.1 <bob@example.net>: Relay access denied
          UNKNOWN | 554 Message rejected: Email address is not verified.
          UNKNOWN | 550 The from address does not match a verified Sender Identity.
          UNKNOWN | 554 5.7.1 Message rejected under suspicion of SPAM
          UNKNOWN | 550 5.1.0 <shop@example.com>: Sender address rejected: User unknown
          UNKNOWN | 550 5.7.501 Access denied, spam abuse detected
          UNKNOWN | 554 Message rejected: too many spam complaints
          UNKNOWN | 554 5.7.1 Service unavailable; blocked due to spam
          UNKNOWN | 554 Message rejected: virus scanner unavailable
          UNKNOWN | 550 5.7.1 Authenticated user does not exist
          ACCOUNT | 550 5.2.1 The user you are authenticated as is disabled
          ACCOUNT | 554 5.6.0 Trial expired
          UNKNOWN | 550 5.1.2 <bob@example.net> relay not permitted
          UNKNOWN | 552 No
          UNKNOWN | 554 Transaction failed
          """)
  void these_replies_concern_no_delivery_at_any_stage(RefusalCause expected, String text) {
    for (ReplyContext.Stage stage : ReplyContext.Stage.values()) {
      assertThat(cause(stage, text)).as("%s", stage).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELIVERY | RCPT    | 550 5.1.1 <bob@example.net>: Recipient address rejected: User unknown
          DELIVERY | RCPT    | 550 5.1.1 <bob@example.net>: User unknown in relay recipient table
          DELIVERY | RCPT    | 550 No such user here
          DELIVERY | RCPT    | 550 5.4.1 Recipient address rejected: Access denied.
          DELIVERY | RCPT    | 550 5.1.2 <bob@example.net>: Recipient address rejected: Domain not found
          DELIVERY | RCPT    | 501 5.1.3 Bad recipient address syntax
          DELIVERY | RCPT    | 552 5.2.2 Quota exceeded
          DELIVERY | RCPT    | 552 Mailbox full
          DELIVERY | RCPT    | 550 5.2.1 The email account that you tried to reach is disabled.
          DELIVERY | RCPT    | 550 5.2.1 The user you are trying to contact is receiving mail at a rate that prevents additional messages
          DELIVERY | MAIL    | 552 5.3.4 Message size exceeds fixed limit
          DELIVERY | CONTENT | 554 Message too long
          DELIVERY | CONTENT | 554 5.7.1 Message rejected as spam
          DELIVERY | CONTENT | 550 5.7.1 Spam detected
          DELIVERY | CONTENT | 554 5.7.0 Reject, id=04711-01 - INFECTED: Eicar-Signature
          DELIVERY | CONTENT | 554 Message rejected: Message contains a virus.
          DELIVERY | CONTENT | 554 Transaction failed: Duplicate header 'Subject'.
          DELIVERY | CONTENT | 554 5.6.0 Invalid message content
          DELIVERY | CONTENT | 550 5.1.1 <bob@example.net> User unknown
          UNKNOWN  | MAIL    | 550 5.1.1 User unknown
          UNKNOWN  | RCPT    | 554 5.7.1 Spam
          UNKNOWN  | CONTENT | 554 5.2.2 mailbox full; STOREDRV.Submission.Exception
          """)
  void the_stage_decides_about_these_replies(
      RefusalCause expected, ReplyContext.Stage stage, String text) {
    assertThat(cause(stage, text)).isEqualTo(expected);
  }
}
