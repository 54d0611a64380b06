package io.mailraft.delivery.tls;

import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a recipient domain publishes about TLS. The policy is a part of the identity of a site, so
 * that domains share connections only if the same policy applies to them.
 *
 * @param dane whether TLSA records of the hosts count, because the MX records are authenticated
 * @param stsHosts MX hosts that an enforced MTA-STS policy allows; empty if there is no such policy
 * @param known whether the policies were looked up; not necessary for mail in clear text
 * @param names names of the domain that the certificates of hosts may have with DANE; empty if the
 *     hosts have their own names, so that other domains can share their connections
 */
public record DomainTls(
    boolean dane, Optional<Set<String>> stsHosts, boolean known, Set<String> names) {
  /** No policy. */
  public static final DomainTls NONE = new DomainTls(false, Optional.empty());

  /** The policies were not looked up. */
  public static final DomainTls UNKNOWN = new DomainTls(false, Optional.empty(), false, Set.of());

  public DomainTls(boolean dane, Optional<Set<String>> stsHosts) {
    this(dane, stsHosts, true, Set.of());
  }

  public DomainTls {
    stsHosts = stsHosts.map(hosts -> Collections.unmodifiableSet(new TreeSet<>(hosts)));
    names = Collections.unmodifiableSet(new TreeSet<>(names));
  }

  /** Returns the policy as a suffix of the name of a site; empty for {@link #NONE}. */
  public String suffix() {
    return (known ? "" : " without policies")
        + (dane ? " with DANE" : "")
        + (names.isEmpty() ? "" : " for " + String.join(",", names))
        + stsHosts
            .map(hosts ->
                " with MTA-STS for " + (hosts.isEmpty() ? "no host" : String.join(",", hosts)))
            .orElse("");
  }
}
