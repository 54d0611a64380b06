package io.mailraft.feedback.notification;

import com.google.re2j.Pattern;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;

/**
 * Why a delivery failed, for people who do not know the terms of mail servers.
 *
 * @param reason what happened
 * @param advice what the sender can do
 */
record Explanation(String reason, String advice) {
  private static final Pattern CODES = Pattern.compile("^\\d{3} \\S+ ");
  private static final String SERVER = "The recipient's mail server ";
  private static final String ASK_US = "This is not your fault. Please forward this message to ";

  /**
   * Explains a failed delivery.
   *
   * @param postmaster address of the administrator
   */
  static Explanation of(StoredDelivery delivery, String postmaster) {
    if (delivery.getState() == DeliveryState.END_SUPPRESSED) {
      return new Explanation(
          "The message was not sent, because this address is on the suppression list.",
          "Check the address for typing errors. If it is correct, ask "
              + postmaster
              + " for the reason.");
    }
    if (delivery.getState() == DeliveryState.END_CANCELLED) {
      return new Explanation(
          "An administrator cancelled the delivery.", "Ask " + postmaster + " for the reason.");
    }
    if (delivery.getState() == DeliveryState.END_EXPIRED
        && delivery.getHost().isEmpty()
        && delivery.getCategory() != ReplyCategory.SIGNING_FAILED) {
      return new Explanation(
          "The message could not be sent in time.",
          "Send it again if it is still needed. If that fails, too, forward this message to "
              + postmaster
              + ".");
    }
    if (delivery.getState() == DeliveryState.END_BOUNCED
        && delivery.getCategory() == ReplyCategory.REPLY_CATEGORY_UNSPECIFIED
        && delivery.getHost().isEmpty()) {
      // Code and status before the text of the operator.
      String text = CODES.matcher(delivery.getReply()).replaceFirst("");
      return new Explanation(
          "An administrator returned the message: "
              + text
              + (Pattern.matches(".*[.!?]", text) ? "" : "."),
          "For more information, ask " + postmaster + ".");
    }
    Explanation last = of(delivery.getCategory(), !delivery.getHost().isEmpty(), postmaster);
    return delivery.getState() == DeliveryState.END_EXPIRED
        ? new Explanation("All attempts to deliver the message failed. " + last.reason, last.advice)
        : last;
  }

  private static Explanation of(ReplyCategory category, boolean answered, String postmaster) {
    return switch (category) {
      case RECIPIENT_UNKNOWN ->
          new Explanation(
              "This address does not exist.",
              "Check it for typing errors. If it is correct, ask the recipient for the current"
                  + " address.");
      case MAILBOX_FULL ->
          new Explanation(
              "The recipient's mailbox is full.",
              "Tell the recipient in another way, or send the message again in a few days.");
      case INACTIVE ->
          new Explanation(
              "The recipient's mailbox is not in use.", "Ask the recipient for another address.");
      case SPAM_CONTENT ->
          new Explanation(
              SERVER + "considers the message to be spam.",
              "Change its text, links or attachments, and send it again.");
      case MESSAGE_TOO_LARGE ->
          new Explanation(
              "The message is too large for the recipient's mail server.",
              "Send it without large attachments, for example with a link to the files.");
      case ROUTING_DNS ->
          new Explanation(
              "There is no mail server for this address.",
              "Check the part after the @ for typing errors.");
      case POLICY ->
          new Explanation(
              SERVER + "has a rule against this message.", "Ask the recipient in another way.");
      case IP_BLOCKLISTED, DOMAIN_REPUTATION, RATE_LIMITED, AUTHENTICATION, SENDER_DNS ->
          new Explanation(
              SERVER + "does not accept mail from our server.", ASK_US + postmaster + ".");
      case TLS_REQUIRED ->
          new Explanation(
              "The message could not be sent with the required encryption.",
              ASK_US + postmaster + ".");
      case SIGNING_FAILED ->
          new Explanation("Our server could not sign the message.", ASK_US + postmaster + ".");
      case GREYLISTED, TEMPORARY_SYSTEM ->
          new Explanation(SERVER + "had a technical problem.", "Send the message again later.");
      case PROTOCOL_ERROR, OTHER, REPLY_CATEGORY_UNSPECIFIED, UNRECOGNIZED ->
          new Explanation(
              answered
                  ? SERVER + "did not accept the message."
                  : "The recipient's mail server could not be reached.",
              "Check the address for typing errors. If it is correct, forward this message to "
                  + postmaster
                  + ".");
    };
  }
}
