package io.mailraft.mail.smtp;

import java.util.List;

/**
 * What a reply answers. Hosts repeat these values, and strangers choose most of them, so they must
 * not count as words of the host.
 *
 * @param stage command that was answered
 * @param recipients addresses that the command concerns; for RCPT only its own
 * @param senders envelope sender as it was sent, and as it was submitted
 * @param ids other values of the client, like ENVID
 * @param source addresses and HELO name of the source
 */
public record ReplyContext(
    Stage stage,
    List<String> recipients,
    List<String> senders,
    List<String> ids,
    List<String> source) {

  /** Context of replies outside of a transaction, and of this node's own reasons. */
  public static final ReplyContext NONE =
      new ReplyContext(Stage.CONNECTION, List.of(), List.of(), List.of(), List.of());

  /** Part of a session. */
  public enum Stage {
    /** Greeting and all commands before MAIL. */
    CONNECTION,
    MAIL,
    RCPT,
    DATA,
    /** Content and final dot. */
    CONTENT
  }

  public ReplyContext {
    recipients = withoutEmpty(recipients);
    senders = withoutEmpty(senders);
    ids = withoutEmpty(ids);
    source = withoutEmpty(source);
  }

  private static List<String> withoutEmpty(List<String> values) {
    return values.stream().filter(value -> !value.isEmpty()).distinct().toList();
  }
}
