package io.mailraft.mail.header;

import com.google.common.collect.ImmutableList;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Meaning of a header field for Mailgun or Amazon SES. Applications write such fields for the
 * provider, which removes them. They are no part of the message on any way of submitting.
 */
public enum ProviderField {
  TAG("x-mailgun-tag"),
  VARIABLES("x-mailgun-variables"),
  MESSAGE_TAGS("x-ses-message-tags"),
  CONFIGURATION_SET("x-ses-configuration-set"),
  TEST_MODE("x-mailgun-drop-message"),
  DELIVERY_TIME("x-mailgun-deliver-by"),
  DELIVERY_PERIOD("x-mailgun-deliver-within"),
  DKIM("x-mailgun-dkim"),
  REQUIRED_TLS("x-mailgun-require-tls"),
  RECIPIENT_VARIABLES("x-mailgun-recipient-variables"),
  TEMPLATE("x-mailgun-template-name"),
  LIST_MANAGEMENT("x-ses-list-management-options"),

  /** Other instructions that change the mail, or the place of its delivery. */
  UNSUPPORTED(
      "x-mailgun-archive-to", "x-mailgun-secondary-dkim", "x-mailgun-secondary-dkim-public"),

  /**
   * Instructions without which the recipient gets the same mail. Mailgun, too, ignores the two
   * optimizations of the time if it has tracked nothing about the recipient.
   */
  IGNORED(
      "x-mailgun-delivery-time-optimize-period",
      "x-mailgun-skip-verification",
      "x-mailgun-suppress-headers",
      "x-mailgun-template-variables",
      "x-mailgun-template-version",
      "x-mailgun-time-zone-localize",
      "x-mailgun-track",
      "x-mailgun-track-clicks",
      "x-mailgun-track-opens",
      "x-mailgun-track-pixel-location-top",
      "x-ses-from-arn",
      "x-ses-return-path-arn",
      "x-ses-source-arn",
      "x-ses-tenant"),

  /** Proof that the mail has already passed the provider, which has followed its instructions. */
  PASSED("x-mailgun-incoming", "x-mailgun-sid", "x-ses-outgoing", "x-ses-receipt"),

  /** Any other field. The providers add some of these, like X-Mailgun-Sending-Ip, to all mail. */
  OTHER;

  private static final List<String> PREFIXES = List.of("x-mailgun-", "x-ses-");

  private static final Map<String, ProviderField> BY_NAME =
      Arrays.stream(values())
          .flatMap(field -> field.names.stream().map(name -> Map.entry(name, field)))
          .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

  private final ImmutableList<String> names;

  ProviderField(String... names) {
    this.names = ImmutableList.copyOf(names);
  }

  /** Returns the meaning of a field; empty if the field does not belong to a provider. */
  public static Optional<ProviderField> of(String name) {
    return PREFIXES.stream().anyMatch(prefix -> AsciiCase.startsWith(name, prefix))
        ? Optional.of(BY_NAME.getOrDefault(AsciiCase.lower(name), OTHER))
        : Optional.empty();
  }

  /** Returns whether the name in a range of bytes belongs to a provider, without allocation. */
  static boolean isName(byte[] bytes, int start, int end) {
    for (int i = 0; i < PREFIXES.size(); i++) {
      String prefix = PREFIXES.get(i);
      if (HeaderFields.isName(bytes, start, Math.min(end, start + prefix.length()), prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether only applications write this field, and the providers do not add it. */
  boolean isInstruction() {
    return this != PASSED && this != OTHER;
  }
}
