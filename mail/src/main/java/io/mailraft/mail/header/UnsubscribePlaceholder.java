package io.mailraft.mail.header;

import com.google.common.base.Splitter;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Placeholder of Mailgun for a link, or an address, with which a recipient unsubscribes. */
public enum UnsubscribePlaceholder {
  UNSUBSCRIBE_URL,
  TAG_UNSUBSCRIBE_URL,
  MAILING_LIST_UNSUBSCRIBE_URL,
  UNSUBSCRIBE_EMAIL,
  TAG_UNSUBSCRIBE_EMAIL,
  MAILING_LIST_UNSUBSCRIBE_EMAIL;

  private final String text = "%" + AsciiCase.lower(name()) + "%";

  /** Returns the placeholder with its percent signs. */
  public String text() {
    return text;
  }

  /** Returns whether the placeholder stands for a link, and not for a mail address. */
  public boolean isUrl() {
    return name().endsWith("_URL");
  }

  /** Returns whether the recipient leaves all lists, and not only that of the message. */
  public boolean isForAllLists() {
    return this == UNSUBSCRIBE_URL || this == UNSUBSCRIBE_EMAIL;
  }

  /** Returns the placeholders that occur in a text. */
  public static List<UnsubscribePlaceholder> in(String text) {
    return text.contains("unsubscribe_")
        ? Arrays.stream(values()).filter(each -> text.contains(each.text)).toList()
        : List.of();
  }

  /**
   * Returns the value of List-Unsubscribe without the entries that have placeholders. Gmail ignores
   * the whole field if an entry is no URI.
   *
   * @return empty if the field must be replaced by one with a link of this cluster
   */
  static String ownEntries(String value) {
    String own =
        Splitter.on(',')
            .splitToStream(value)
            .filter(entry -> !entry.isBlank() && in(entry).isEmpty())
            .collect(Collectors.joining(","))
            .strip();
    boolean needsLink = in(value).stream().anyMatch(UnsubscribePlaceholder::isUrl);
    return needsLink && !AsciiCase.lower(own).contains("<https:") ? "" : own;
  }
}
