package io.mailraft.router;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.zone.AddressKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lookup table from addresses to zones. The most specific entry wins: the address itself, the
 * address without a subaddress after {@code +} (RFC 5233), and then {@code @DOMAIN}.
 */
final class AddressTable {
  private final Map<String, String> zones = new HashMap<>();

  /** Adds the entries of a zone, which have the form of {@link AddressKey}. */
  void add(String zone, List<String> keys) {
    keys.forEach(key -> zones.putIfAbsent(key, zone));
  }

  /** Returns the entry for an envelope sender, which is empty for the null sender. */
  Optional<Match> findSender(String sender) {
    return sender.isEmpty() || zones.isEmpty()
        ? get(AddressKey.NULL_SENDER)
        : MailDomain.ofAddress(sender).flatMap(domain -> find(sender, domain));
  }

  /** Returns the entry for an address with its canonical domain. */
  Optional<Match> find(String address, String domain) {
    int at = address.lastIndexOf('@');
    if (zones.isEmpty() || at < 0) {
      return Optional.empty();
    }
    int plus = address.indexOf('+');
    return get(AddressKey.of(address.substring(0, at), domain))
        .or(() ->
            plus > 0 && plus < at
                ? get(AddressKey.of(address.substring(0, plus), domain))
                : Optional.empty())
        .or(() -> get(AddressKey.of("", domain)));
  }

  private Optional<Match> get(String key) {
    return Optional.ofNullable(zones.get(key)).map(zone -> new Match(zone, key));
  }
}
