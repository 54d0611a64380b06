package io.mailraft.mail.header;

import io.mailraft.config.zone.RoutingHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Header fields of a message as routing sees them.
 *
 * @param zone value that replaces X-Sending-Zone
 * @param hidesFrom whether the From field is foreign, so that the envelope sender decides instead
 */
public record RoutedHeaders(RoutingHeaders headers, Optional<String> zone, boolean hidesFrom)
    implements RoutingHeaders {
  @Override
  public Optional<String> sendingZone() {
    return zone.or(headers::sendingZone);
  }

  @Override
  public Optional<String> fromDomain() {
    return hidesFrom ? Optional.empty() : headers.fromDomain();
  }

  @Override
  public Map<String, String> values(Set<String> names) {
    return headers.values(names);
  }
}
