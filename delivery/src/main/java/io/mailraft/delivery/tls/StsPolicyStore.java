package io.mailraft.delivery.tls;

import java.time.Instant;
import java.util.Optional;

/**
 * Storage of MTA-STS policies, which survives restarts and is the same on all nodes. All methods
 * may block.
 */
public interface StsPolicyStore {
  /**
   * A policy as it was fetched.
   *
   * @param id id of the TXT record at that time
   * @param text the policy file
   * @param fetched time at which the policy was fetched, by the wall clock
   */
  record Stored(String id, String text, Instant fetched) {}

  /** Returns the policy of a domain. */
  Optional<Stored> read(String domain);

  /**
   * Stores or replaces the policy of a domain. Logs errors, because mail can be sent without it.
   */
  void write(String domain, Stored policy);
}
