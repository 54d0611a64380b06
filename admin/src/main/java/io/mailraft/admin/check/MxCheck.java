package io.mailraft.admin.check;

import io.mailraft.admin.check.dns.DnsFailureException;
import io.mailraft.admin.check.dns.DnsLookups;
import io.mailraft.admin.check.dns.DnsLookups.RecordType;
import java.util.ArrayList;
import java.util.List;

/** Check that a sender domain can receive bounces and replies. */
final class MxCheck {
  private static final String TOPIC = "MX";
  private static final String REJECTED = "Many receivers reject senders that cannot get a reply.";

  private final DnsLookups dns;

  MxCheck(DnsLookups dns) {
    this.dns = dns;
  }

  Finding check(String domain) {
    String example = domain + ". MX 10 mail." + domain + ".";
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
