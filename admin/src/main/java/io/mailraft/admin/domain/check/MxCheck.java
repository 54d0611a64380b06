package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Check that a sender domain can receive bounces and replies. */
record MxCheck(DnsLookups dns) {
  private static final String TOPIC = "MX";
  private static final String REJECTED = "Many receivers reject senders that cannot get a reply.";

  /**
   * @param isEnvelope whether envelope senders have the domain; otherwise, only replies depend on
   *     it
   * @param reportsDomain for a domain of return paths: the domain whose hosts lead to this cluster
   */
  Finding check(String domain, boolean isEnvelope, Optional<String> reportsDomain) {
    Finding finding = check(domain, reportsDomain);
    return isEnvelope || finding.status() != Finding.Status.FAIL
        ? finding
        : Finding.warn(
            TOPIC, finding.text(), "Replies bounce, and some receivers treat the mail as spam.");
  }

  private Finding check(String domain, Optional<String> reportsDomain) {
    // Proposes no host, because a wrong MX record would divert incoming mail.
    String example =
        "publish an MX record for "
            + domain
            + (reportsDomain.isPresent()
                ? " that leads to the listener for reports"
                : " with the host of its mailboxes");
    try {
      List<String> hosts = dns.lookup(domain, RecordType.MX);
      if (hosts.isEmpty()) {
        return hasAddress(domain)
            ? Finding.warn(
                    TOPIC,
                    domain + " has no MX record; its own address receives the mail",
                    "Some receivers treat the mail as spam.")
                .remedy(example)
            : Finding.fail(TOPIC, domain + " cannot receive mail", REJECTED).remedy(example);
      }
      if (hosts.equals(List.of(""))) {
        return Finding.fail(TOPIC, domain + " refuses all mail (null MX)", REJECTED)
            .remedy(example);
      }
      if (reportsDomain.isPresent()
          && Collections.disjoint(hosts, dns.lookup(reportsDomain.get(), RecordType.MX))) {
        return Finding.warn(
            TOPIC,
            domain + " has other MX hosts than " + reportsDomain.get(),
            "Unless they lead to this cluster, its bounces are lost.");
      }
      List<String> missing = new ArrayList<>();
      for (String host : hosts) {
        if (!hasAddress(host)) {
          missing.add(host);
        }
      }
      if (missing.isEmpty()) {
        return Finding.pass(TOPIC, domain + " receives mail at " + String.join(", ", hosts));
      }
      String text = "MX hosts without an address: " + String.join(", ", missing);
      return missing.size() == hosts.size()
          ? Finding.fail(TOPIC, text, REJECTED)
          : Finding.warn(TOPIC, text, "Bounces and replies are delayed.");
    } catch (DnsFailureException e) {
      return ReverseDnsCheck.failed(TOPIC, e);
    }
  }

  private boolean hasAddress(String name) throws DnsFailureException {
    return !dns.lookup(name, RecordType.A).isEmpty()
        || !dns.lookup(name, RecordType.AAAA).isEmpty();
  }
}
