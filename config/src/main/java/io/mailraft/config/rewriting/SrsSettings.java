package io.mailraft.config.rewriting;

import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.zone.ZoneConfig;
import java.util.List;

/**
 * Envelope senders of forwarded mail (Sender Rewriting Scheme).
 *
 * @param domain domain of the new senders
 * @param secrets names of the stored keys; the first one signs, all of them are valid
 * @param ownDomains domains whose senders are kept
 * @param zones zones whose mail gets new senders; empty: all zones, except those that log in to a
 *     provider, because providers accept only certain envelope senders
 * @param acceptShortHashes whether addresses with the short hashes of other servers are valid
 */
public record SrsSettings(
    String domain,
    List<String> secrets,
    List<DomainPattern> ownDomains,
    List<String> zones,
    boolean acceptShortHashes) {

  /** Returns whether senders of a domain are kept. */
  public boolean isOwn(String senderDomain) {
    return senderDomain.equals(domain)
        || ownDomains.stream().anyMatch(own -> own.matches(senderDomain));
  }

  /** Returns whether mail of a zone gets new senders. */
  public boolean includes(ZoneConfig zone) {
    return zones.isEmpty() ? zone.security().login().isEmpty() : zones.contains(zone.name());
  }
}
