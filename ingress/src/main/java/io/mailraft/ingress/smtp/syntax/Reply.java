package io.mailraft.ingress.smtp.syntax;

import io.mailraft.queue.model.QueueException;
import java.nio.charset.StandardCharsets;

/**
 * One-line reply with an enhanced status code (RFC 2034), encoded for sending. Texts contain no
 * input of a client, except domains in their canonical form.
 */
public final class Reply {
  public static final Reply OK = of(250, "2.0.0", "Ok");
  public static final Reply SENDER_OK = of(250, "2.1.0", "Ok");
  public static final Reply RECIPIENT_OK = of(250, "2.1.5", "Ok");
  public static final Reply TLS_READY = of(220, "2.0.0", "Ready to start TLS");
  public static final Reply AUTHENTICATED = of(235, "2.7.0", "Authentication succeeded");
  public static final Reply BYE = of(221, "2.0.0", "Bye");
  public static final Reply CANNOT_VERIFY =
      of(252, "2.0.0", "Cannot VRFY user, but will accept message and attempt delivery");
  public static final Reply HELP = of(214, "2.0.0", "See RFC 5321");

  public static final Reply TIMEOUT = of(421, "4.4.2", "Timeout, closing connection");
  public static final Reply NO_MAIL =
      of(421, "4.4.2", "No message for too long, closing connection");
  public static final Reply STOPPING = of(421, "4.3.2", "The service is shutting down");
  public static final Reply RESTORING =
      of(421, "4.3.2", "The service is being restored; try again later");
  public static final Reply TOO_MANY_ERRORS =
      of(421, "4.7.0", "Too many errors, closing connection");
  public static final Reply NOT_SMTP =
      of(421, "4.7.0", "HTTP request on an SMTP port, closing connection");
  public static final Reply TOO_MANY_CONNECTIONS =
      of(421, "4.7.0", "Too many connections, try again later");
  public static final Reply TOO_MANY_OF_ADDRESS =
      of(421, "4.7.0", "Too many connections from your address, try again later");
  public static final Reply NOT_ALLOWED =
      of(554, "5.7.1", "Connections from your address are not allowed");
  public static final Reply PROXY_HEADER_MISSING =
      of(421, "4.7.0", "Connections from a proxy must begin with a PROXY header");
  public static final Reply PROXY_HEADER_UNEXPECTED =
      of(421, "4.7.0", "PROXY header from an address that is not a configured proxy");
  public static final Reply INTERNAL_ERROR = of(451, "4.3.0", "Internal error, try again later");

  static final Reply BARE_IN_COMMAND = of(550, "5.5.2", "Bare CR or LF, lines must end with CRLF");
  static final Reply COMMAND_TOO_LONG = of(500, "5.5.2", "Command line too long");
  static final Reply BAD_CHARACTER = of(500, "5.5.2", "Character not allowed in a command");
  public static final Reply UNKNOWN = of(500, "5.5.1", "Command not recognized");
  public static final Reply NOT_IMPLEMENTED = of(502, "5.5.1", "Command not implemented");
  public static final Reply NO_ARGUMENT = of(501, "5.5.4", "The command takes no argument");
  public static final Reply HELLO_SYNTAX =
      of(501, "5.5.4", "Host name or address literal required");
  public static final Reply MAIL_SYNTAX =
      of(501, "5.5.2", "Syntax: MAIL FROM:<address> [parameters]");
  public static final Reply RCPT_SYNTAX =
      of(501, "5.5.2", "Syntax: RCPT TO:<address> [parameters]");
  public static final Reply BDAT_SYNTAX = of(501, "5.5.4", "Syntax: BDAT size [LAST]");

  public static final Reply NESTED_MAIL = of(503, "5.5.1", "Nested MAIL command");
  public static final Reply MAIL_FIRST = of(503, "5.5.1", "Send MAIL first");
  public static final Reply RCPT_FIRST = of(503, "5.5.1", "No recipient was accepted");
  public static final Reply BDAT_BEGUN =
      of(503, "5.5.1", "BDAT in progress, only BDAT or RSET allowed");
  public static final Reply NO_TRANSACTION =
      of(503, "5.5.1", "No transaction in progress, send MAIL first");

  public static final Reply TLS_ALREADY = of(503, "5.5.1", "TLS is already active");
  public static final Reply AUTH_ALREADY = of(503, "5.5.1", "Already authenticated");
  public static final Reply AUTH_IN_TRANSACTION =
      of(503, "5.5.1", "AUTH is not allowed during a transaction");
  public static final Reply AUTH_SYNTAX =
      of(501, "5.5.4", "Syntax: AUTH mechanism [initial-response]");
  public static final Reply UNKNOWN_MECHANISM =
      of(504, "5.5.4", "Unknown mechanism, use PLAIN or LOGIN");
  public static final Reply BAD_RESPONSE = of(501, "5.5.2", "Malformed authentication response");
  static final Reply RESPONSE_TOO_LONG = of(500, "5.5.6", "Authentication response too long");
  public static final Reply AUTH_CANCELLED = of(501, "5.7.0", "Authentication cancelled");
  public static final Reply NEEDS_TLS = of(538, "5.7.11", "Authentication requires TLS");
  public static final Reply NEEDS_AUTH = of(530, "5.7.0", "Authentication required");
  public static final Reply AUTH_DENIED = of(535, "5.7.8", "Invalid user name or password");
  public static final Reply AUTH_UNAVAILABLE =
      of(454, "4.7.0", "Authentication is temporarily unavailable; try again later");
  public static final Reply TOO_MANY_ATTEMPTS =
      of(421, "4.7.0", "Too many failed logins, closing connection; try again later");

  public static final Reply ACCOUNT_CHANGED =
      of(421, "4.7.0", "The account was changed, closing connection; log in again");

  public static final Reply XCLIENT_SYNTAX =
      of(501, "5.5.4", "Syntax: XCLIENT attribute=value ...");
  public static final Reply XCLIENT_IN_TRANSACTION =
      of(503, "5.5.1", "XCLIENT is not allowed during a transaction");
  public static final Reply XCLIENT_DENIED =
      of(550, "5.7.0", "XCLIENT is not allowed from your address");

  static final Reply UNKNOWN_PARAMETER = of(555, "5.5.4", "Parameter not recognized");
  public static final Reply BAD_PARAMETER = of(501, "5.5.4", "Malformed parameter");
  static final Reply BODY_NOT_OFFERED = of(504, "5.5.4", "BODY must be 7BIT or 8BITMIME");
  public static final Reply TOO_LARGE = of(552, "5.3.4", "Message too large");
  public static final Reply BAD_SENDER = of(501, "5.1.7", "Malformed sender address");
  public static final Reply BAD_RECIPIENT = of(501, "5.1.3", "Malformed recipient address");

  public static final Reply BAD_DOMAIN =
      of(550, "5.1.2", "The recipient's domain cannot receive mail");

  public static final Reply BUSY =
      of(
          QueueException.Reason.BUSY.code(),
          QueueException.Reason.BUSY.enhanced(),
          QueueException.Reason.BUSY.text());
  public static final Reply TOO_MANY_RECIPIENTS = of(452, "4.5.3", "Too many recipients");

  public static final Reply BARE_IN_CONTENT =
      of(550, "5.5.2", "Bare CR or LF in the content, lines must end with CRLF");
  public static final Reply NUL_IN_CONTENT =
      of(554, "5.6.0", "NUL in the content; convert UTF-16 to UTF-8, and encode binary data");
  public static final Reply LINE_TOO_LONG = of(554, "5.6.0", "Line too long in the content");
  public static final Reply HEADER_TOO_LARGE = of(552, "5.3.4", "Header section too large");
  public static final Reply MAIL_LOOP = of(554, "5.4.6", "Too many Received headers, mail loop");

  private final int code;
  private final String enhanced;
  private final byte[] bytes;

  private Reply(int code, String enhanced, String text) {
    this.code = code;
    this.enhanced = enhanced;
    this.bytes = (code + " " + enhanced + " " + text + "\r\n").getBytes(StandardCharsets.US_ASCII);
  }

  public static Reply of(int code, String enhanced, String text) {
    return new Reply(code, enhanced, text);
  }

  /** Returns the reply for a failure of the queue. */
  public static Reply of(QueueException failure) {
    QueueException.Reason reason = failure.reason();
    return new Reply(reason.code(), reason.enhanced(), failure.text());
  }

  public int code() {
    return code;
  }

  public String enhanced() {
    return enhanced;
  }

  /** Returns the encoded reply with its CRLF. Callers must not change the array. */
  public byte[] bytes() {
    return bytes;
  }

  /** Returns the reply without its CRLF. */
  @Override
  public String toString() {
    return new String(bytes, 0, bytes.length - 2, StandardCharsets.US_ASCII);
  }

  /** Returns whether the connection is closed after this reply (RFC 5321 3.8). */
  public boolean closes() {
    return code == 421 || code == 221;
  }
}
