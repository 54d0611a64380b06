package io.mailraft.config.quota;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.CanonicalKeys;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Reader of the section {@code quotas}. */
public final class QuotaReader {
  private static final int ACCOUNT_CHARS_MAX = 256;

  /** Number of periods: minute, hour, day. */
  private static final int PERIODS = 3;

  private static final String UNLIMITED = "unlimited";

  private QuotaReader() {}

  public static Quotas quotas(YamlSection section) {
    Quotas quotas =
        new Quotas(
            entries(section.section("accounts"), QuotaReader::account, true),
            entries(section.section("senderDomains"), QuotaReader::domain, false));
    section.end();
    return quotas;
  }

  private static Map<String, Quota> entries(
      YamlSection section, Function<String, String> spelling, boolean ofAccounts) {
    return CanonicalKeys.read(
        section,
        "quotas",
        spelling,
        (entry, written, entries) -> quota(entry, written, entries, ofAccounts));
  }

  private static String account(String written) {
    String account = Quotas.account(written);
    if (account.isEmpty()
        || account.length() > ACCOUNT_CHARS_MAX
        || !account.chars().allMatch(c -> c >= ' ' && c <= '~')) {
      throw new IllegalArgumentException(
          "an account has 1 to "
              + ACCOUNT_CHARS_MAX
              + " printable ASCII characters (the login name), or default for all others");
    }
    return account;
  }

  private static String domain(String written) {
    try {
      return DomainPattern.parse(written).toString();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "a quota is for a sender domain, like example.com or *.example.com, or for all others:"
              + " default",
          e);
    }
  }

  private static Quota quota(String entry, String written, YamlSection entries, boolean ofAccount) {
    YamlSection section = entries.section(written);
    List<Rate> messages = limits(section, "messages");
    List<Rate> recipients = limits(section, "recipients");
    List<Rate> high = ofAccount ? limits(section, "highPriority") : List.of();
    boolean unlimited = section.flag(UNLIMITED, false);
    section.end();
    boolean limits =
        section.has("messages")
            || section.has("recipients")
            || (ofAccount && section.has("highPriority"));
    if (unlimited && limits) {
      section.refuse(UNLIMITED, "contradicts the limits of the same entry; keep one or the other");
    } else if (section.isMappingOrAbsent() && !unlimited && !limits) {
      entries.refuse(
          written,
          "limits nothing; give messages, like 1000/hour, or recipients, or both, or unlimited:"
              + " true");
    }
    return new Quota(entry, messages, recipients, high);
  }

  private static List<Rate> limits(YamlSection section, String key) {
    Map<Duration, Integer> lines = new HashMap<>();
    List<Rate> limits = new ArrayList<>();
    section
        .oneOrMore(
            key,
            PERIODS,
            (text, line) -> {
              Rate limit = limit(text);
              Integer first = lines.putIfAbsent(limit.period(), line);
              if (first != null) {
                throw new IllegalArgumentException(
                    ConfigProblems.quoted(text)
                        + " is a second limit for the same period, the first is in "
                        + section.reference(first)
                        + "; keep one");
              }
              return limit;
            })
        .forEach(limits::add);
    if (section.has(key) && section.isValid(key) && limits.isEmpty()) {
      section.refuse(key, "is empty; give limits, like [1000/hour, 10000/day]");
    }
    return limits;
  }

  private static Rate limit(String text) {
    IllegalArgumentException invalid =
        new IllegalArgumentException(
            ConfigProblems.quoted(text)
                + " is not a quota; write a number of 1 to 1000000000 and minute, hour or day,"
                + " like 1000/hour");
    try {
      Rate rate = Rate.parse(text);
      if (rate.period().toSeconds() >= 60) {
        return rate;
      }
    } catch (IllegalArgumentException e) {
      invalid.initCause(e);
    }
    throw invalid;
  }
}
