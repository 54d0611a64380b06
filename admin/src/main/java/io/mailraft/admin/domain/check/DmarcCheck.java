package io.mailraft.admin.domain.check;

import com.google.common.base.Splitter;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.config.value.DomainName;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Check of the DMARC record of a domain (RFC 9989), and of the alignment of SPF and DKIM with it.
 */
record DmarcCheck(DnsLookups dns) {
  private static final String TOPIC = "DMARC";

  /** Record that meets the requirements of receivers, and refuses no mail. */
  static final String PROPOSAL = "v=DMARC1; p=none";

  private static final String VERSION = "DMARC1";

  /** Most labels of a parent domain in the tree walk. */
  private static final int PARENT_LABELS_MAX = 7;

  private static final List<String> POLICIES = List.of("none", "quarantine", "reject");

  /** Record and the domain that publishes it: the domain itself or one above it. */
  private record Found(String domain, String text, Map<String, String> tags) {}

  /** The DMARC records of one name; at least one. */
  record Published(String name, List<String> texts) {
    /** Returns the record to keep. Another one would weaken the policy of the domain. */
    String strictest() {
      return Collections.max(
          texts,
          Comparator.comparingInt(
                  (String text) -> POLICIES.indexOf(tags(text).getOrDefault("p", "")))
              .thenComparing(Comparator.naturalOrder()));
    }
  }

  /**
   * Checks a domain.
   *
   * @param spf whether SPF passes for the domain of each envelope sender, if known
   * @param dkim domains of the valid signatures
   */
  List<Finding> check(String domain, Map<String, Optional<Boolean>> spf, Set<String> dkim) {
    try {
      List<Published> ambiguous = new ArrayList<>();
      Optional<Found> found = find(domain, ambiguous);
      if (!ambiguous.isEmpty()) {
        return ambiguous.stream().map(DmarcCheck::notUnique).toList();
      }
      return found.isPresent()
          ? check(domain, found.get(), spf, dkim)
          : List.of(
              Finding.fail(
                      TOPIC,
                      domain + " has no DMARC record",
                      "Gmail, Yahoo and Microsoft reject the mail of bulk senders.")
                  .remedy(example(domain)));
    } catch (DnsFailureException e) {
      return List.of(ReverseDnsCheck.failed(TOPIC, e));
    }
  }

  private static Finding notUnique(Published records) {
    return Finding.notUnique(
        TOPIC,
        records.name(),
        TOPIC,
        records.texts(),
        records.strictest(),
        "Receivers ignore all of them.");
  }

  private static String example(String domain) {
    return TxtRecord.of("_dmarc." + domain, PROPOSAL);
  }

  private List<Finding> check(
      String domain, Found found, Map<String, Optional<Boolean>> spf, Set<String> dkim)
      throws DnsFailureException {
    Map<String, String> tags = found.tags();
    String name = "_dmarc." + found.domain();
    Optional<String> invalid =
        Stream.of("p", "sp", "np")
            .filter(tag ->
                (tag.equals("p") || tags.containsKey(tag))
                    && !POLICIES.contains(tags.getOrDefault(tag, "")))
            .findFirst();
    String policy = invalid.isPresent() ? "none" : policy(domain, found);
    Finding record = Finding.pass(TOPIC, name + " has the policy " + policy);
    if (invalid.isPresent()) {
      String text =
          name
              + " has no valid policy: "
              + invalid.get()
              + "="
              + tags.getOrDefault(invalid.get(), "");
      if (!hasReportAddress(tags)) {
        return List.of(
            Finding.fail(TOPIC, text, "Receivers ignore the record.").remedy(example(domain)));
      }
      record =
          Finding.warn(TOPIC, text, "Receivers use the policy none, and send reports.")
              .remedy(example(domain));
    } else if (tags.getOrDefault("t", "").equals("y") && !policy.equals("none")) {
      String lower = POLICIES.get(POLICIES.indexOf(policy) - 1);
      record =
          Finding.pass(
              TOPIC,
              name
                  + " has the policy "
                  + policy
                  + " in test mode, which receivers apply as "
                  + lower);
      policy = lower;
    }
    if (spf.containsValue(Optional.<Boolean>empty())) {
      return List.of(record);
    }
    boolean spfAligned =
        spf.entrySet().stream()
            .allMatch(result ->
                result.getValue().orElseThrow()
                    && isAligned(result.getKey(), domain, found, "aspf"));
    return List.of(
        record,
        alignment(
            domain,
            policy,
            spfAligned,
            dkim.stream().anyMatch(signer -> isAligned(signer, domain, found, "adkim"))));
  }

  /**
   * Returns whether an authenticated domain counts for the From domain, in the mode that a tag
   * selects.
   */
  private static boolean isAligned(String authenticated, String domain, Found found, String tag) {
    String organization =
        found.tags().getOrDefault("psd", "").equals("y") ? domain : found.domain();
    return found.tags().getOrDefault(tag, "r").equals("s")
        ? authenticated.equals(domain)
        : DomainName.isWithin(authenticated, organization)
            || DomainName.isWithin(domain, authenticated);
  }

  /** Returns the record that applies to a domain, or the records that are in its way. */
  Optional<Published> published(String domain) throws DnsFailureException {
    List<Published> ambiguous = new ArrayList<>();
    Optional<Published> valid =
        find(domain, ambiguous)
            .map(found -> new Published("_dmarc." + found.domain(), List.of(found.text())));
    return ambiguous.stream().findFirst().or(() -> valid);
  }

  private static boolean hasReportAddress(Map<String, String> tags) {
    return Splitter.on(',')
        .trimResults()
        .splitToStream(tags.getOrDefault("rua", ""))
        .anyMatch(uri -> uri.startsWith("mailto:") && uri.indexOf('@') > 0 && uri.indexOf(' ') < 0);
  }

  /** Returns the policy that a valid record has for a domain. */
  private String policy(String domain, Found found) throws DnsFailureException {
    Map<String, String> tags = found.tags();
    String own = tags.getOrDefault("p", "");
    if (found.domain().equals(domain)) {
      return own;
    }
    return tags.containsKey("np") && !dns.exists(domain)
        ? tags.getOrDefault("np", "")
        : tags.getOrDefault("sp", own);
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
              : "Mail whose signature breaks on its way fails DMARC.");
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

  /**
   * Finds the record of the domain, or else of its organizational domain, or else of its public
   * suffix (DNS tree walk, RFC 9989 4.10).
   *
   * @param ambiguous receives the names that have several records
   */
  private Optional<Found> find(String domain, List<Published> ambiguous)
      throws DnsFailureException {
    Optional<Found> own = at(domain, ambiguous);
    if (own.isPresent()) {
      return own;
    }
    List<String> labels = Splitter.on('.').splitToList(domain);
    Optional<Found> highest = Optional.empty();
    Optional<Found> below = Optional.empty();
    for (int count = Math.min(labels.size() - 1, PARENT_LABELS_MAX); count > 0; count--) {
      Optional<Found> found =
          at(String.join(".", labels.subList(labels.size() - count, labels.size())), ambiguous);
      String suffix = found.map(record -> record.tags().getOrDefault("psd", "")).orElse("");
      if (suffix.equals("n")) {
        return found;
      }
      if (suffix.equals("y")) {
        return below.isPresent() ? below : found;
      }
      highest = found.isPresent() ? found : highest;
      below = found;
    }
    return highest;
  }

  private Optional<Found> at(String domain, List<Published> ambiguous) throws DnsFailureException {
    List<String> records =
        dns.lookup("_dmarc." + domain, RecordType.TXT).stream()
            .filter(DmarcCheck::isRecord)
            .toList();
    if (records.size() > 1) {
      ambiguous.add(new Published("_dmarc." + domain, records));
    }
    return records.size() == 1
        ? Optional.of(new Found(domain, records.getFirst(), tags(records.getFirst())))
        : Optional.empty();
  }

  /** Returns whether a text begins with the version as a complete tag. */
  private static boolean isRecord(String text) {
    List<String> tag =
        Splitter.on('=')
            .trimResults()
            .splitToList(Splitter.on(';').limit(2).splitToList(text).getFirst());
    return AsciiCase.startsWith(text, "v")
        && tag.size() == 2
        && tag.getFirst().length() == 1
        && tag.getLast().equals(VERSION);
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
