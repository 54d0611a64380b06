package io.mailraft.admin.domain.check;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.admin.domain.spf.SpfEvaluation;
import io.mailraft.admin.domain.spf.SpfRecord;
import io.mailraft.admin.domain.spf.SpfResult;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Check of the SPF record of a domain for all of its sources. */
record SpfCheck(DnsLookups dns) {
  private static final String TOPIC = "SPF";

  /** Record that treats other senders of the domain as if there were no record (RFC 7208 8.2). */
  static final String NEUTRAL = "v=spf1 ?all";

  /** Last terms of a record, from the strictest to the mildest. */
  private static final List<String> ENDINGS = List.of("-all", "~all", "?all");

  private static final String REDIRECT = "redirect=";

  /** Number of lookups above which the record is about to become invalid. */
  private static final int LOOKUPS_MANY = 8;

  /** Address that the records of real domains do not allow (RFC 5737), to evaluate all terms. */
  private static final InetAddress UNLISTED = InetAddress.ofLiteral("203.0.113.255");

  /**
   * Findings for a domain.
   *
   * @param passes whether the record allows all sources, so that DMARC can rely on SPF; empty if no
   *     public address is known, or a lookup has failed
   */
  record Result(List<Finding> findings, Optional<Boolean> passes) {}

  Result check(String domain, List<SenderSource> sources) {
    List<SenderSource> known = sources.stream().filter(SenderSource::isPublic).toList();
    String record;
    try {
      List<String> records =
          dns.lookup(domain, RecordType.TXT).stream().filter(SpfRecord::isRecord).toList();
      if (records.isEmpty()) {
        Finding none =
            Finding.fail(
                    TOPIC,
                    domain + " has no SPF record",
                    "Gmail, Yahoo and Microsoft reject the mail of bulk senders.")
                .remedy(newRecord(domain, known));
        return new Result(List.of(none), Optional.of(false));
      }
      if (records.size() > 1) {
        Finding several =
            Finding.notUnique(
                TOPIC,
                domain,
                TOPIC,
                records,
                merged(extended(NEUTRAL, known), records),
                "Receivers ignore all of them.");
        return new Result(List.of(several), Optional.of(false));
      }
      record = records.getFirst();
    } catch (DnsFailureException e) {
      return new Result(List.of(ReverseDnsCheck.failed(TOPIC, e)), Optional.empty());
    }
    List<Finding> findings = new ArrayList<>();
    List<SenderSource> allowed = new ArrayList<>();
    List<SenderSource> missing = new ArrayList<>();
    Optional<SpfEvaluation.Outcome> error = Optional.empty();
    for (SenderSource source : known) {
      SpfEvaluation.Outcome outcome = evaluate(domain, source.publicAddress(), source.helo());
      if (!isError(outcome)) {
        (outcome.result() == SpfResult.PASS ? allowed : missing).add(source);
      } else if (error.isEmpty() || outcome.result() == SpfResult.PERMERROR) {
        error = Optional.of(outcome);
      }
    }
    // Receivers stop at the first term that matches, so an error after it concerns other senders.
    SpfEvaluation.Outcome whole = evaluate(domain, UNLISTED, "mail.example.com");
    if (error.isPresent() || (known.isEmpty() && isError(whole))) {
      findings.add(error(domain, error.orElse(whole)));
    } else if (isError(whole)) {
      findings.add(
          Finding.warn(
              TOPIC,
              "the record of "
                  + domain
                  + " cannot be evaluated for other senders: "
                  + whole.problem(),
              "Their mail fails SPF. The sources of this cluster are not affected."));
    } else {
      findings.add(lookups(domain, whole));
    }
    if (whole.result() == SpfResult.PASS) {
      findings.add(
          Finding.warn(
                  TOPIC,
                  "the record of " + domain + " allows every address, like +all",
                  "Anybody can send mail that passes SPF and DMARC, so receivers distrust the domain.")
              .remedy("list the senders of the domain, and end the record with ~all"));
    }
    if (!missing.isEmpty()) {
      findings.add(
          Finding.fail(
                  TOPIC,
                  domain + " does not allow " + addresses(missing),
                  "Receivers reject mail from these sources or treat it as spam.")
              .remedy(TxtRecord.of(domain, extended(record, missing))));
    } else if (!allowed.isEmpty()) {
      findings.add(Finding.pass(TOPIC, domain + " allows " + addresses(allowed)));
    }
    boolean fails =
        !missing.isEmpty()
            || error.filter(outcome -> outcome.result() == SpfResult.PERMERROR).isPresent();
    return new Result(
        findings,
        !fails && (known.isEmpty() || error.isPresent()) ? Optional.empty() : Optional.of(!fails));
  }

  private static boolean isError(SpfEvaluation.Outcome outcome) {
    return outcome.result() == SpfResult.PERMERROR || outcome.result() == SpfResult.TEMPERROR;
  }

  private SpfEvaluation.Outcome evaluate(String domain, InetAddress client, String helo) {
    return new SpfEvaluation(dns, client, "postmaster@" + domain, helo).evaluate(domain);
  }

  private static Finding error(String domain, SpfEvaluation.Outcome outcome) {
    String text = "the record of " + domain + " cannot be evaluated: " + outcome.problem();
    return outcome.result() == SpfResult.PERMERROR
        ? Finding.fail(TOPIC, text, "Receivers ignore the record, as if there were none.")
        : Finding.failedLookup(TOPIC, text, "Receivers defer the mail while the lookup fails.");
  }

  private static Finding lookups(String domain, SpfEvaluation.Outcome outcome) {
    String text =
        domain
            + " needs "
            + outcome.lookups()
            + " DNS lookups of at most "
            + SpfEvaluation.LOOKUPS_MAX;
    return outcome.lookups() > LOOKUPS_MANY
        ? Finding.warn(
            TOPIC, text, "If an included record grows, receivers ignore the whole record.")
        : Finding.pass(TOPIC, text);
  }

  private static String newRecord(String domain, List<SenderSource> known) {
    return known.isEmpty()
        ? "publish an SPF record that allows the hosts from which receivers get this mail"
        : TxtRecord.of(domain, extended(NEUTRAL, known));
  }

  /** Returns a record that also allows some sources. */
  static String extended(String record, List<SenderSource> sources) {
    return ("v=spf1 " + terms(sources) + record.substring("v=spf1".length()).strip()).strip();
  }

  /**
   * Returns one record that allows the senders of a proposal and of several published records. It
   * ends like the mildest of the published ones.
   */
  static String merged(String proposal, List<String> published) {
    Set<String> terms = new LinkedHashSet<>();
    int mildest = 0;
    for (String record : Lists.asList(proposal, published.toArray(String[]::new))) {
      for (String term : Splitter.on(' ').omitEmptyStrings().split(record)) {
        String lower = AsciiCase.lower(term);
        if (lower.startsWith(REDIRECT)) {
          terms.add("include:" + term.substring(REDIRECT.length()));
        } else if (!lower.equals("v=spf1")
            && !lower.startsWith("exp=")
            && !CharMatcher.anyOf("+-~?").trimLeadingFrom(lower).equals("all")) {
          terms.add(term);
        }
      }
    }
    for (String record : published) {
      // A record without one of these terms is neutral about other senders.
      int ending =
          Iterables.indexOf(
              ENDINGS, all -> AsciiCase.lower(record + " ").contains(" " + all + " "));
      mildest = Math.max(mildest, ending < 0 ? ENDINGS.size() - 1 : ending);
    }
    terms.add(ENDINGS.get(mildest));
    return "v=spf1 " + String.join(" ", terms);
  }

  /** Returns the sources that the record of a domain does not allow. */
  List<SenderSource> notAllowed(String domain, List<SenderSource> sources)
      throws DnsFailureException {
    List<SenderSource> missing = new ArrayList<>();
    for (SenderSource source : sources) {
      SpfEvaluation.Outcome outcome = evaluate(domain, source.publicAddress(), source.helo());
      if (outcome.result() == SpfResult.TEMPERROR) {
        throw new DnsFailureException(outcome.problem());
      }
      if (outcome.result() != SpfResult.PASS) {
        missing.add(source);
      }
    }
    return missing;
  }

  private static String terms(List<SenderSource> sources) {
    return sources.stream()
        .map(SenderSource::publicAddress)
        .distinct()
        .map(address ->
            (address.getAddress().length == 4 ? "ip4:" : "ip6:") + address.getHostAddress() + " ")
        .collect(Collectors.joining());
  }

  private static String addresses(List<SenderSource> sources) {
    return sources.stream()
        .map(source -> source.publicAddress().getHostAddress())
        .distinct()
        .collect(Collectors.joining(", "));
  }
}
