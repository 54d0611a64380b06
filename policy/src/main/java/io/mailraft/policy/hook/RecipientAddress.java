package io.mailraft.policy.hook;

import io.mailraft.config.address.MailAddress;
import java.nio.charset.StandardCharsets;

/**
 * Address of one delivery, and its options for delivery status notifications.
 *
 * @param address recipient address
 * @param domain domain of the address in the canonical form of the queue
 * @param conditions as in {@link io.mailraft.mail.smtp.DsnOptions}
 * @param originalRecipient as in {@link io.mailraft.mail.smtp.DsnOptions}
 * @param decision what hooks have decided about this recipient
 */
public record RecipientAddress(
    String address,
    String domain,
    String conditions,
    String originalRecipient,
    HookDecision decision) {
  /**
   * Limit for the recipients of one message, in bytes. All of them are in one log record, which is
   * limited to 8 MiB. The default number of recipients always fits, even with the longest
   * addresses.
   */
  public static final int TOGETHER_BYTES_MAX = 7 << 20;

  /** Size of the other fields of a recipient in the log record: zone, number and encoding. */
  private static final int OTHER_BYTES = 128;

  /** Creates a recipient about which no hook has decided. */
  public RecipientAddress(
      String address, String domain, String conditions, String originalRecipient) {
    this(address, domain, conditions, originalRecipient, HookDecision.NONE);
  }

  /** Creates a recipient without options. */
  public RecipientAddress(String address, String domain) {
    this(address, domain, "", "");
  }

  /**
   * Reads a recipient without options.
   *
   * @throws IllegalArgumentException if the text is no address
   */
  public static RecipientAddress of(String text) {
    MailAddress address = MailAddress.parse(text);
    return new RecipientAddress(address.text(), address.domain());
  }

  /** Returns this recipient with another decision. */
  public RecipientAddress with(HookDecision changed) {
    return new RecipientAddress(address, domain, conditions, originalRecipient, changed);
  }

  /** Returns the size of all texts, in bytes. */
  public int textBytes() {
    return address.getBytes(StandardCharsets.UTF_8).length
        + domain.length()
        + conditions.length()
        + originalRecipient.length();
  }

  /** Returns the largest size that this recipient can add to the log record, in bytes. */
  public int bytes() {
    return textBytes() + OTHER_BYTES;
  }
}
