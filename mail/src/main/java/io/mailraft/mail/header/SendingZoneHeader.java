package io.mailraft.mail.header;

import io.mailraft.router.RoutingHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Header fields of a message whose X-Sending-Zone is overridden.
 *
 * @param headers original header fields
 * @param zone value that replaces X-Sending-Zone
 */
public record SendingZoneHeader(RoutingHeaders headers, String zone) implements RoutingHeaders {
  @Override
  public Optional<String> sendingZone() {
    return Optional.of(zone);
  }

  @Override
  public Optional<String> fromDomain() {
    return headers.fromDomain();
  }

  @Override
  public Map<String, String> values(Set<String> names) {
    return headers.values(names);
  }
}
