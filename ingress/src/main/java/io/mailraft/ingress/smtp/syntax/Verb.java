package io.mailraft.ingress.smtp.syntax;

import java.util.Map;

/** Command of a command line. SubEthaSMTP finds the implementation by the name of the constant. */
public enum Verb {
  EHLO,
  HELO,
  MAIL,
  RCPT,
  DATA,
  BDAT,
  RSET,
  NOOP,
  VRFY,
  QUIT,
  HELP,
  STARTTLS,
  AUTH,
  XCLIENT,
  /** Header of a load balancer that is not in {@code smtp.proxies}. */
  PROXY,
  /** A known command that is not implemented. */
  NOT_IMPLEMENTED,
  /** A request line or header field, probably sent by a browser on behalf of a web page. */
  HTTP,
  /** Any other command. */
  UNKNOWN,
  /** A line that is not a valid command line. */
  MALFORMED;

  private static final Map<String, Verb> BY_NAME =
      Map.ofEntries(
          Map.entry("EHLO", EHLO),
          Map.entry("HELO", HELO),
          Map.entry("MAIL", MAIL),
          Map.entry("RCPT", RCPT),
          Map.entry("DATA", DATA),
          Map.entry("BDAT", BDAT),
          Map.entry("RSET", RSET),
          Map.entry("NOOP", NOOP),
          Map.entry("VRFY", VRFY),
          Map.entry("QUIT", QUIT),
          Map.entry("HELP", HELP),
          Map.entry("STARTTLS", STARTTLS),
          Map.entry("AUTH", AUTH),
          Map.entry("XCLIENT", XCLIENT),
          Map.entry("PROXY", PROXY),
          Map.entry("EXPN", NOT_IMPLEMENTED),
          Map.entry("ETRN", NOT_IMPLEMENTED),
          Map.entry("ATRN", NOT_IMPLEMENTED),
          Map.entry("TURN", NOT_IMPLEMENTED),
          Map.entry("BURL", NOT_IMPLEMENTED),
          Map.entry("SEND", NOT_IMPLEMENTED),
          Map.entry("SOML", NOT_IMPLEMENTED),
          Map.entry("SAML", NOT_IMPLEMENTED),
          Map.entry("GET", HTTP),
          Map.entry("POST", HTTP),
          Map.entry("PUT", HTTP),
          Map.entry("PATCH", HTTP),
          Map.entry("DELETE", HTTP),
          Map.entry("HEAD", HTTP),
          Map.entry("OPTIONS", HTTP),
          Map.entry("CONNECT", HTTP));

  /** Returns whether the command transfers content or ends the session. */
  public boolean countsAsProgress() {
    return this == DATA || this == BDAT || this == QUIT;
  }

  static Verb of(String upperCase) {
    return BY_NAME.getOrDefault(upperCase, UNKNOWN);
  }
}
