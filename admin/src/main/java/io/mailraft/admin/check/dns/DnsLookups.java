package io.mailraft.admin.check.dns;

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
}
