package io.mailraft.admin.check;

import io.mailraft.admin.check.dns.DnsFailureException;
import io.mailraft.admin.check.dns.DnsLookups;
import io.mailraft.admin.check.dns.DnsLookups.RecordType;
import io.mailraft.admin.check.dns.TxtRecord;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Check that the DKIM records of a domain match its keys. */
final class DkimCheck {
  private static final String TOPIC = "DKIM";

  private final DnsLookups dns;

  DkimCheck(DnsLookups dns) {
    this.dns = dns;
  }

  /**
   * Findings for a domain.
   *
   * @param passes whether receivers can verify a signature of the domain
   */
  record Result(List<Finding> findings, boolean passes) {}

  Result check(String domain, List<ExpectedDkimRecord> keys) {
    if (keys.isEmpty()) {
      return new Result(
          List.of(
              Finding.fail(
                      TOPIC,
                      "mail of " + domain + " is not signed: there is no key",
                      "Gmail, Yahoo and Microsoft reject the mail of bulk senders.")
                  .remedy("mailraft dkim generate " + domain)),
          false);
    }
    List<Finding> findings = new ArrayList<>();
    boolean passes = false;
    for (ExpectedDkimRecord key : keys) {
      Finding finding = check(key);
      findings.add(finding);
      passes |= key.signs() && finding.status() == Finding.Status.PASS;
    }
    return new Result(findings, passes);
  }

  private Finding check(ExpectedDkimRecord key) {
    List<String> published;
    try {
      published = dns.lookup(key.name(), RecordType.TXT);
    } catch (DnsFailureException e) {
      return ReverseDnsCheck.failed(TOPIC, e);
    }
    Optional<String> expected = PublicKeyRecord.publicKey(key.text());
    if (published.stream().map(PublicKeyRecord::publicKey).anyMatch(expected::equals)) {
      return Finding.pass(TOPIC, key.name() + " matches the key");
    }
    String text =
        key.name() + (published.isEmpty() ? " does not exist" : " does not match the key");
    Finding finding =
        key.signs()
            ? Finding.fail(TOPIC, text, "Receivers treat the signature as invalid.")
            : Finding.warn(TOPIC, text, "The key signs only after its record is visible.");
    return finding.remedy(TxtRecord.of(key.name(), key.text()));
  }
}
