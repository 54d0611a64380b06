package io.mailraft.router;

/** Routing of one message. Not thread-safe. */
@FunctionalInterface
public interface MessageRouter {

  /**
   * Returns the zone for one recipient.
   *
   * @param address address of the recipient; empty if only its domain is known
   * @param domain domain of the recipient, in the form of {@link MailDomain#domainOf}
   */
  ZoneDecision decide(String address, String domain);

  /** Returns the zone for the recipients of a domain that no rule names by their address. */
  default ZoneDecision decide(String domain) {
    return decide("", domain);
  }
}
