package io.mailraft.admin.check;

import com.google.common.base.Splitter;
import io.mailraft.admin.check.dns.DnsFailureException;
import io.mailraft.admin.check.dns.DnsLookups;
import io.mailraft.admin.check.dns.DnsLookups.RecordType;
import io.mailraft.admin.check.dns.TxtRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Check of the DMARC record of a domain, and of the alignment of SPF and DKIM with it. */
final class DmarcCheck {
  private static final String TOPIC = "DMARC";
  private static final String VERSION = "v=DMARC1";
  private static final List<String> POLICIES = List.of("none", "quarantine", "reject");

  private final DnsLookups dns;

  DmarcCheck(DnsLookups dns) {
    this.dns = dns;
  }

  /** Record and the domain that publishes it: the domain itself or one above it. */
  private record Found(String domain, List<String> records) {}

  /**
   * Checks a domain.
   *
   * @param spf whether SPF passes for the domain, if known. SPF is aligned, because the envelope
   *     sender has the same domain
   * @param dkim whether the mail is signed for the domain
   */
  List<Finding> check(String domain, Optional<Boolean> spf, boolean dkim) {
    Optional<Found> found;
    try {
      found = find(domain);
    } catch (DnsFailureException e) {
      return List.of(ReverseDnsCheck.failed(TOPIC, e));
    }
    String example =
        TxtRecord.of("_dmarc." + domain, "v=DMARC1; p=none; rua=mailto:dmarc@" + domain);
    if (found.isEmpty()) {
      return List.of(
          Finding.fail(
                  TOPIC,
                  domain + " has no DMARC record",
                  "Gmail, Yahoo and Microsoft reject the mail of bulk senders.")
              .remedy(example));
    }
    if (found.get().records().size() > 1) {
      return List.of(
          Finding.fail(
              TOPIC,
              "_dmarc." + found.get().domain() + " has several DMARC records",
              "Receivers ignore all of them."));
    }
    Map<String, String> tags = tags(found.get().records().getFirst());
    boolean inherited = !found.get().domain().equals(domain);
    String policy =
        Optional.ofNullable(inherited ? tags.get("sp") : null)
            .or(() -> Optional.ofNullable(tags.get("p")))
            .orElse("");
    if (!POLICIES.contains(policy)) {
      return List.of(
          Finding.fail(
                  TOPIC,
                  "_dmarc." + found.get().domain() + " has no valid policy: p=" + policy,
                  "Receivers ignore the record.")
              .remedy(example));
    }
    Finding record =
        Finding.pass(TOPIC, "_dmarc." + found.get().domain() + " has the policy " + policy);
    return spf.isEmpty()
        ? List.of(record)
        : List.of(record, alignment(domain, policy, spf.get(), dkim));
  }

  private static Finding alignment(String domain, String policy, boolean spf, boolean dkim) {
    if (spf && dkim) {
      return Finding.pass(TOPIC, "SPF and DKIM are aligned with " + domain);
    }
    if (spf || dkim) {
      return Finding.warn(
          TOPIC,
          "only " + (spf ? "SPF" : "DKIM") + " passes for " + domain,
          spf
              ? "Forwarded mail fails DMARC, and Gmail requires DKIM of bulk senders."
              : "Gmail requires SPF of bulk senders, too.");
    }
    return Finding.fail(
        TOPIC,
        "neither SPF nor DKIM passes for " + domain,
        switch (policy) {
          case "reject" -> "Receivers reject the mail.";
          case "quarantine" -> "Receivers put the mail into the spam folder.";
          default -> "Gmail, Yahoo and Microsoft reject the mail of bulk senders.";
        });
  }

  /** Finds the record of the domain or of the closest domain above it that has one. */
  private Optional<Found> find(String domain) throws DnsFailureException {
    for (String name = domain;
        name.indexOf('.') > 0;
        name = name.substring(name.indexOf('.') + 1)) {
      List<String> records =
          dns.lookup("_dmarc." + name, RecordType.TXT).stream()
              .filter(text -> text.replace(" ", "").startsWith(VERSION))
              .toList();
      if (!records.isEmpty()) {
        return Optional.of(new Found(name, records));
      }
    }
    return Optional.empty();
  }

  private static Map<String, String> tags(String record) {
    Map<String, String> tags = new HashMap<>();
    for (String tag : Splitter.on(';').split(record)) {
      int equals = tag.indexOf('=');
      if (equals > 0) {
        tags.put(
            tag.substring(0, equals).strip().toLowerCase(Locale.ROOT),
            tag.substring(equals + 1).strip().toLowerCase(Locale.ROOT));
      }
    }
    return tags;
  }
}
