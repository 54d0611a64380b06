package io.mailraft.delivery.reply;

import io.mailraft.mail.smtp.SmtpReply;

/** Classifier of refusals. */
public interface ReplyClassifier {

  /**
   * Returns the category and action of a refusal. The reply contains its code, its enhanced code if
   * there is one, and the text.
   *
   * @param mxHost name of the MX host; empty if unknown
   * @param reply 4yz or 5yz; see {@link SmtpReply#parse} for text from other places
   */
  Classification classify(String mxHost, SmtpReply reply);
}
