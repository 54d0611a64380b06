package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Check that the DKIM records of a domain match its keys, and verify their signatures. */
record DkimCheck(DnsLookups dns) {
  private static final String TOPIC = "DKIM";
  private static final String INFIX = "._domainkey.";

  /**
   * Findings for a domain.
   *
   * @param signers domains whose signatures receivers can verify
   */
  record Result(List<Finding> findings, Set<String> signers) {}

  Result check(String domain, List<ExpectedDkimRecord> keys) {
    if (keys.isEmpty()) {
      return new Result(
          List.of(
              Finding.fail(
                      TOPIC,
                      "mail of "
                          + domain
                          + " is not signed: there is no key, or its zones have dkim: false",
                      "Gmail, Yahoo and Microsoft reject the mail of bulk senders.")
                  .remedy(ShellCommand.of("mailraft domain add %s", domain))),
          Set.of());
    }
    List<Finding> findings = new ArrayList<>();
    Set<String> signers = new HashSet<>();
    for (ExpectedDkimRecord key : keys) {
      Finding finding = check(key);
      findings.add(finding);
      if (key.signs() && finding.status() == Finding.Status.PASS) {
        signers.add(key.name().substring(key.name().lastIndexOf(INFIX) + INFIX.length()));
      }
    }
    if (keys.stream().noneMatch(ExpectedDkimRecord::signs)) {
      findings.add(
          Finding.fail(
              TOPIC,
              "mail of " + domain + " is not signed: its key waits for its record",
              "Gmail, Yahoo and Microsoft reject the mail of bulk senders."));
    }
    return new Result(findings, signers);
  }

  private Finding check(ExpectedDkimRecord key) {
    List<String> published;
    try {
      published = dns.lookup(key.name(), RecordType.TXT);
    } catch (DnsFailureException e) {
      return ReverseDnsCheck.failed(TOPIC, e);
    }
    if (published.size() > 1) {
      // RFC 6376 3.6.2.2. Some verifiers read only the first record of the answer.
      return Finding.notUnique(
          TOPIC,
          key.name(),
          "TXT",
          published,
          published.stream().filter(each -> hasKey(each, key)).findFirst().orElse(key.text()),
          "Receivers can read the wrong one, and treat the signature as invalid.");
    }
    // Comparing first also keeps the keys of strangers, with any size, away from the verifier.
    Optional<String> record = published.stream().filter(each -> hasKey(each, key)).findFirst();
    if (record.isEmpty()) {
      String text =
          key.name() + (published.isEmpty() ? " does not exist" : " does not match the key");
      Finding finding =
          key.signs()
              ? invalid(text)
              : Finding.warn(TOPIC, text, "The key signs only after its record is visible.");
      return withRecord(finding, key);
    }
    try {
      SigningKey signingKey = key.privateKey().read();
      if (signingKey.algorithm() != KeyAlgorithm.RSA) {
        return Finding.pass(TOPIC, key.name() + " matches the key");
      }
      return DkimSample.verify(signingKey, record.get())
          .map(reason ->
              invalid(key.name() + " has the key, but does not verify a signature: " + reason))
          .map(finding -> withRecord(finding, key))
          .orElseGet(
              () -> Finding.pass(TOPIC, key.name() + " matches the key, and verifies a signature"));
    } catch (IOException | GeneralSecurityException e) {
      return Finding.fail(
          TOPIC,
          key.name() + " matches the key, but this node cannot sign with it: " + e.getMessage(),
          "This node defers mail that needs the key.");
    }
  }

  private static boolean hasKey(String record, ExpectedDkimRecord key) {
    return PublicKeyRecord.publicKey(record).equals(PublicKeyRecord.publicKey(key.text()));
  }

  private static Finding invalid(String text) {
    return Finding.fail(TOPIC, text, "Receivers treat the signature as invalid.");
  }

  private static Finding withRecord(Finding finding, ExpectedDkimRecord key) {
    return finding.remedy(TxtRecord.of(key.name(), key.text()));
  }
}
