package io.mailraft.ingress.smtp;

/** Events of an SMTP listener, for metrics. Called by many threads; must not block. */
public interface SmtpEvents {

  /** Reason why a connection was refused. */
  enum Refusal {
    /** The client's address is not on the allow list. */
    NOT_ALLOWED,
    /** The listener has reached its connection limit. */
    TOO_MANY_CONNECTIONS,
    /** The client's address has reached its connection limit. */
    TOO_MANY_OF_ADDRESS,
    /** The listener is stopping. */
    STOPPING,
    /** A connection from {@code smtp.proxies} did not begin with a valid PROXY header. */
    PROXY_HEADER_MISSING,
    /** A client outside of {@code smtp.proxies} sent a PROXY header. */
    PROXY_HEADER_UNEXPECTED
  }

  /** Called when a session began. */
  void sessionOpened();

  /** Called when a session ended. */
  void sessionClosed();

  /** Called when a connection was refused. */
  void sessionRefused(Refusal reason);

  /**
   * Called when the content of a message was refused.
   *
   * @param code SMTP reply code
   * @param enhanced enhanced status code
   */
  void messageRefused(int code, String enhanced);
}
