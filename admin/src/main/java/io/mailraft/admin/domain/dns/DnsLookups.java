package io.mailraft.admin.domain.dns;

import java.util.List;

/** DNS lookups of a check. Calls block. */
public interface DnsLookups {

  /** Record types. */
  enum RecordType {
    A,
    AAAA,
    MX,
    PTR,
    TXT
  }

  /**
   * Looks up records.
   *
   * @param name domain name, without a dot at its end
   * @return addresses, texts, or host names in lower case; MX hosts by preference. Empty if the
   *     name does not exist or has no such records
   * @throws DnsFailureException if the lookup failed temporarily
   */
  List<String> lookup(String name, RecordType type) throws DnsFailureException;

  /**
   * Returns whether a name exists, with any records at it or below it (RFC 8020).
   *
   * @throws DnsFailureException if the lookup failed temporarily
   */
  default boolean exists(String name) throws DnsFailureException {
    for (RecordType type : RecordType.values()) {
      if (!lookup(name, type).isEmpty()) {
        return true;
      }
    }
    return false;
  }
}
