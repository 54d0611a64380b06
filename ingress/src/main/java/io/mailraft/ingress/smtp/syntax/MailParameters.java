package io.mailraft.ingress.smtp.syntax;

import io.mailraft.mail.smtp.DsnOptions;
import java.util.Locale;

/**
 * Parameters of a MAIL command: SIZE (RFC 1870), BODY (RFC 6152), SMTPUTF8 (RFC 6531), AUTH (RFC
 * 4954), RET and ENVID (RFC 3461).
 */
public final class MailParameters {
  private static final int LONG_DIGITS_MAX = 18;

  /** Longest value of AUTH. RFC 4954 5 extends the command line by 500 characters for it. */
  private static final int AUTH_CHARS_MAX = 500;

  private final boolean authOffered;
  private boolean hasAuth;
  private long size = -1;
  private boolean hasBody;
  private boolean eightBit;
  private boolean smtpUtf8;
  private String returned = "";
  private String envelopeId = "";

  /**
   * @param authOffered whether the listener offers AUTH, and thus this parameter
   */
  public MailParameters(boolean authOffered) {
    this.authOffered = authOffered;
  }

  /**
   * Parses the parameters.
   *
   * @return {@link Reply#OK}, or the error reply
   */
  public Reply read(String text) {
    if (text.isEmpty()) {
      return Reply.OK;
    }
    if (text.charAt(0) != ' ') {
      return Reply.MAIL_SYNTAX;
    }
    int position = 0;
    while (position < text.length()) {
      if (text.charAt(position) == ' ') {
        position++;
        continue;
      }
      int blank = text.indexOf(' ', position);
      int end = blank < 0 ? text.length() : blank;
      Reply result = parameter(text.substring(position, end));
      if (result != Reply.OK) {
        return result;
      }
      position = end;
    }
    return Reply.OK;
  }

  private Reply parameter(String parameter) {
    int equals = parameter.indexOf('=');
    String keyword = equals < 0 ? parameter : parameter.substring(0, equals);
    String value = equals < 0 ? "" : parameter.substring(equals + 1);
    return switch (keyword.toUpperCase(Locale.ROOT)) {
      case "SIZE" -> size(value);
      case "BODY" -> body(value);
      case "SMTPUTF8" -> {
        if (smtpUtf8 || equals >= 0) {
          yield Reply.BAD_PARAMETER;
        }
        smtpUtf8 = true;
        yield Reply.OK;
      }
      case "AUTH" -> authOffered ? auth(value) : Reply.UNKNOWN_PARAMETER;
      case "RET" -> {
        boolean repeated = !returned.isEmpty();
        returned = DsnOptions.returned(value).orElse("");
        yield repeated || returned.isEmpty() ? Reply.BAD_PARAMETER : Reply.OK;
      }
      case "ENVID" -> {
        boolean repeated = !envelopeId.isEmpty();
        envelopeId = DsnOptions.envelopeId(value).orElse("");
        yield repeated || envelopeId.isEmpty() ? Reply.BAD_PARAMETER : Reply.OK;
      }
      default -> Reply.UNKNOWN_PARAMETER;
    };
  }

  /** RFC 1870 allows 20 digits. A value that does not fit into a long is larger than any limit. */
  private Reply size(String digits) {
    if (size >= 0 || digits.isEmpty() || digits.length() > 20) {
      return Reply.BAD_PARAMETER;
    }
    long value = 0;
    for (int i = 0; i < digits.length(); i++) {
      int digit = digits.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return Reply.BAD_PARAMETER;
      }
      value = value * 10 + digit;
    }
    size = digits.length() > LONG_DIGITS_MAX ? Long.MAX_VALUE : value;
    return Reply.OK;
  }

  /** Original submitter (RFC 4954 5). The syntax is checked; the value is not trusted or used. */
  private Reply auth(String value) {
    boolean wellFormed = !value.isEmpty() && value.length() <= AUTH_CHARS_MAX;
    if (hasAuth || !wellFormed || value.chars().anyMatch(c -> c <= ' ' || c > '~')) {
      return Reply.BAD_PARAMETER;
    }
    hasAuth = true;
    return Reply.OK;
  }

  private Reply body(String value) {
    if (hasBody) {
      return Reply.BAD_PARAMETER;
    }
    hasBody = true;
    return switch (value.toUpperCase(Locale.ROOT)) {
      case "7BIT" -> Reply.OK;
      case "8BITMIME" -> {
        eightBit = true;
        yield Reply.OK;
      }
      case "" -> Reply.BAD_PARAMETER;
      default -> Reply.BODY_NOT_OFFERED;
    };
  }

  /** Returns the declared size of the message, in bytes; -1 if not declared. */
  public long size() {
    return size;
  }

  public boolean eightBit() {
    return eightBit;
  }

  public boolean smtpUtf8() {
    return smtpUtf8;
  }

  /** Returns the value of RET; empty if not given. */
  public String returned() {
    return returned;
  }

  /** Returns the value of ENVID; empty if not given. */
  public String envelopeId() {
    return envelopeId;
  }
}
