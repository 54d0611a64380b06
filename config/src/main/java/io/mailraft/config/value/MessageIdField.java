package io.mailraft.config.value;

/** Values of the header field Message-ID (RFC 5322 3.6.4). */
public final class MessageIdField {
  private MessageIdField() {}

  /** Returns a value without its angle brackets, which people often leave out. */
  public static String bare(String value) {
    return value.startsWith("<") && value.endsWith(">")
        ? value.substring(1, value.length() - 1)
        : value;
  }
}
