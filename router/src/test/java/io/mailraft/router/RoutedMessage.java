package io.mailraft.router;

import io.mailraft.config.zone.RoutingHeaders;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A message for routing tests, made of plain values. */
record RoutedMessage(
    Map<String, String> fields,
    Optional<String> fromDomain,
    Optional<String> sendingZone,
    boolean trusted,
    String sender,
    Optional<String> origin) {

  /** A message without any properties. */
  static final RoutedMessage BLANK =
      new RoutedMessage(Map.of(), Optional.empty(), Optional.empty(), true, "", Optional.empty());

  /** Returns a message with header fields in the form {@code Name: value; Name: value}. */
  static RoutedMessage of(String fields, String sender, String origin) {
    Map<String, String> others = new TreeMap<>();
    Optional<String> fromDomain = Optional.empty();
    Optional<String> sendingZone = Optional.empty();
    boolean trusted = true;
    for (String field : fields.isEmpty() ? new String[0] : fields.split("; ", -1)) {
      String[] parts = field.split(": ", 2);
      switch (parts[0]) {
        case "From" -> fromDomain = Optional.of(parts[1]);
        case "X-Sending-Zone" -> sendingZone = Optional.of(parts[1]);
        case "Untrusted" -> {
          sendingZone = Optional.of(parts[1]);
          trusted = false;
        }
        default -> others.put(parts[0].toLowerCase(Locale.ROOT), parts[1]);
      }
    }
    return new RoutedMessage(
        others,
        fromDomain,
        sendingZone,
        trusted,
        sender,
        Optional.of(origin).filter(text -> !text.isEmpty()));
  }

  RoutingInput submission() {
    return new RoutingInput(
        new RoutingHeaders() {
          @Override
          public Optional<String> sendingZone() {
            return sendingZone;
          }

          @Override
          public Optional<String> fromDomain() {
            return fromDomain;
          }

          @Override
          public Map<String, String> values(Set<String> names) {
            Map<String, String> values = new TreeMap<>(fields);
            values.keySet().retainAll(names);
            return values;
          }
        },
        sender,
        origin.map(InetAddress::ofLiteral),
        trusted);
  }
}
