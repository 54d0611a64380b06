package io.mailraft.config.zone;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Access to the header fields that routing needs. Values are unfolded and trimmed, otherwise
 * unchanged. Implementations may parse lazily.
 */
public interface RoutingHeaders {

  /** Headers of a message without the fields that matter for routing. */
  RoutingHeaders NONE =
      new RoutingHeaders() {
        @Override
        public Optional<String> fromDomain() {
          return Optional.empty();
        }

        @Override
        public Optional<String> sendingZone() {
          return Optional.empty();
        }

        @Override
        public Map<String, String> values(Set<String> names) {
          return Map.of();
        }
      };

  /** Returns the value of the X-Sending-Zone field. */
  Optional<String> sendingZone();

  /**
   * Returns the domain of the first mailbox of the From field, in the form of {@link
   * MailDomain#domainOf}.
   */
  Optional<String> fromDomain();

  /**
   * Returns the values of header fields: for each name the first field, whatever its case.
   *
   * @param names in lower case
   * @return values by name; fields that the message does not have are absent
   */
  Map<String, String> values(Set<String> names);
}
