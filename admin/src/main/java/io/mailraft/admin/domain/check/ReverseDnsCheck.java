package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.Addresses;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Check of the reverse DNS of this cluster's source addresses: each address has a name that
 * resolves to the address (RFC 1912 2.1), and so does the HELO name.
 */
record ReverseDnsCheck(DnsLookups dns) {
  private static final String REVERSE = "reverse DNS";
  private static final String HELO = "HELO name";

  List<Finding> check(SenderSource source) {
    List<Finding> findings = new ArrayList<>();
    if (!source.isPublic()) {
      findings.add(
          Finding.fail(
                  "source",
                  text(source.publicAddress()) + " is a private address",
                  "Receivers see another address, which cannot be checked.")
              .remedy(
                  "zones."
                      + source.zone()
                      + ".pool: [{ "
                      + source.poolEntry()
                      + ", publicAddress: ADDRESS }]"));
      return findings;
    }
    findings.add(reverse(source));
    findings.add(helo(source));
    return findings;
  }

  private Finding reverse(SenderSource source) {
    InetAddress address = source.publicAddress();
    String reverse = Addresses.reverseName(address);
    String example = source.helo().isEmpty() ? "mail.example.com" : source.helo();
    try {
      List<String> names = dns.lookup(reverse, RecordType.PTR);
      if (names.isEmpty()) {
        return Finding.fail(
                REVERSE,
                text(address) + " has no name",
                "Gmail rejects the mail (550 5.7.25); others treat it as spam.")
            .remedy(reverse + ". PTR " + example + ".   (at the provider of the address)");
      }
      for (String name : names) {
        if (resolvesTo(name, address)) {
          return Finding.pass(REVERSE, text(address) + " is " + name);
        }
      }
      String name = names.getFirst();
      return Finding.fail(
              REVERSE,
              text(address) + " is " + name + ", but this name does not have the address",
              "Gmail rejects the mail (550 5.7.25); others treat it as spam.")
          .remedy(record(name, address));
    } catch (DnsFailureException e) {
      return failed(REVERSE, e);
    }
  }

  private Finding helo(SenderSource source) {
    String name = source.helo();
    InetAddress address = source.publicAddress();
    if (name.isEmpty()) {
      return Finding.warn(
          HELO,
          "the name for " + text(address) + " is unknown",
          "The node that owns the source has not reported it yet, or no node owns the source.");
    }
    if (name.indexOf('.') < 0 || name.endsWith(".local") || name.endsWith(".localdomain")) {
      return Finding.fail(
              HELO,
              "'" + name + "' for " + text(address) + " is not a complete host name",
              "Many receivers reject the connection (RFC 5321 4.1.1.1).")
          .remedy("delivery: { helo: mail.example.com }   (in mailraft.yaml)");
    }
    try {
      if (resolvesTo(name, address)) {
        return Finding.pass(HELO, name + " has the address " + text(address));
      }
      boolean exists =
          !dns.lookup(name, RecordType.A).isEmpty() || !dns.lookup(name, RecordType.AAAA).isEmpty();
      Finding finding =
          exists
              ? Finding.warn(
                  HELO,
                  name + " does not have the address " + text(address),
                  "Some receivers treat the mail as spam.")
              : Finding.fail(
                  HELO, name + " does not exist in DNS", "Many receivers reject the connection.");
      return finding.remedy(record(name, address));
    } catch (DnsFailureException e) {
      return failed(HELO, e);
    }
  }

  private boolean resolvesTo(String name, InetAddress address) throws DnsFailureException {
    return dns
        .lookup(name, address.getAddress().length == 4 ? RecordType.A : RecordType.AAAA)
        .stream()
        .flatMap(text -> Addresses.literal(text).stream())
        .anyMatch(address::equals);
  }

  private static String record(String name, InetAddress address) {
    return name + ". " + (address.getAddress().length == 4 ? "A " : "AAAA ") + text(address);
  }

  private static String text(InetAddress address) {
    return address.getHostAddress();
  }

  /** Returns the finding for a lookup that failed. */
  static Finding failed(String topic, DnsFailureException e) {
    return Finding.failedLookup(
        topic,
        "not checked: " + e.getMessage(),
        "If receivers cannot look it up either, they defer the mail.");
  }
}
