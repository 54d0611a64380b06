package io.mailraft.router;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.zone.RoutingHeaders;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Properties of a message that its recipients share in routing.
 *
 * @param headers header section of the message
 * @param sender reverse path without brackets; empty for the null sender
 * @param origin address of the client, if known
 * @param trusted whether X-Sending-Zone is evaluated
 * @param ownZone zone of the account of the message
 * @param open returns whether the message can enter a zone; zones of other accounts are closed
 */
public record RoutingInput(
    RoutingHeaders headers,
    String sender,
    Optional<InetAddress> origin,
    boolean trusted,
    Optional<String> ownZone,
    Predicate<String> open) {
  /** Creates the properties of a message without an account, which can enter all zones. */
  public RoutingInput(
      RoutingHeaders headers, String sender, Optional<InetAddress> origin, boolean trusted) {
    this(headers, sender, origin, trusted, Optional.empty(), zone -> true);
  }

  /** Returns these properties for a message of an account. */
  public RoutingInput ofAccount(Optional<String> zoneOfAccount, Predicate<String> openZones) {
    return new RoutingInput(headers, sender, origin, trusted, zoneOfAccount, openZones);
  }

  /** Returns the domain of the From field, or of the reverse path if there is no From field. */
  public Optional<String> senderDomain() {
    return headers.fromDomain().or(() -> MailDomain.ofAddress(sender));
  }
}
