package io.mailraft.ingress.smtp;

import java.net.InetAddress;
import java.util.Optional;

/** Recipients that a listener accepts. By default, a listener relays mail to all valid domains. */
public interface RecipientDomains {
  /** Policy of a listener that relays mail. */
  RecipientDomains ALL = new RecipientDomains() {};

  /**
   * Reply to a recipient that the listener does not accept.
   *
   * @param code 4yz or 5yz
   * @param enhanced enhanced status code of the same class
   * @param forged whether the address has a wrong signature; a session ends after a few of them
   */
  record Refusal(int code, String enhanced, String text, boolean forged) {
    /** Reply that ends the session of a client that guesses addresses. */
    public static final Refusal TOO_MANY_FORGED =
        new Refusal(
            421, "4.7.0", "Too many unknown addresses, closing connection; try again later");

    /** Refusal of an address that is not forged. */
    public Refusal(int code, String enhanced, String text) {
      this(code, enhanced, text, false);
    }
  }

  /** Returns why a recipient with a valid domain is refused; empty if it is accepted. */
  default Optional<Refusal> refusal(String recipient, InetAddress client) {
    return Optional.empty();
  }
}
