package io.mailraft.mail.header;

import com.google.common.base.CharMatcher;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.NamedAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Encoding of header fields with addresses. Only the names become encoded words. In an address,
 * they are not allowed (RFC 2047 5).
 */
final class AddressFieldEncoder {
  private static final Set<String> FIELDS =
      Set.of(
          "from",
          "sender",
          "reply-to",
          "to",
          "cc",
          "resent-from",
          "resent-sender",
          "resent-reply-to",
          "resent-to",
          "resent-cc",
          "disposition-notification-to",
          "errors-to",
          "mail-followup-to",
          "return-receipt-to");

  private AddressFieldEncoder() {}

  /** Returns whether a field has addresses. */
  static boolean isAddressField(String name) {
    return FIELDS.contains(name.toLowerCase(Locale.ROOT));
  }

  /**
   * Returns a value with encoded names. Addresses with other characters stay as they are (RFC
   * 6532).
   */
  static String encode(String name, String value) {
    try {
      List<String> addresses = new ArrayList<>();
      for (NamedAddress address : AddressList.parse(name, value)) {
        addresses.add(address.header());
      }
      return String.join(", ", addresses);
    } catch (InputException e) {
      // This is not a valid address list, so names and addresses cannot be distinguished.
      return CharMatcher.inRange(' ', '~').negate().replaceFrom(value, '?');
    }
  }
}
