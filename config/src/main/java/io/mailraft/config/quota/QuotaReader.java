package io.mailraft.config.quota;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.CanonicalKeys;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Reader of the section {@code quotas}. */
public final class QuotaReader {
  private static final int ACCOUNT_CHARS_MAX = 256;

  /** Number of periods: minute, hour, day. */
  private static final int PERIODS = 3;

  private static final String UNLIMITED = "unlimited";

  private static final String BYTES = "bytes";
  private static final Quota UNTRUSTED =
      ofAccount(List.of("recipients=1000/hour", "recipients=5000/day", "bytes=2GiB/day"));

  private QuotaReader() {}

  /**
   * Parses the quota that is stored with an account.
   *
   * @param texts limits like {@code recipients=1000/hour}, or only {@code unlimited}
   * @throws IllegalArgumentException if a limit is invalid or repeated
   */
  public static Quota ofAccount(List<String> texts) {
    ListMultimap<String, Rate> limits = ArrayListMultimap.create();
    for (String text : texts.equals(List.of(UNLIMITED)) ? List.<String>of() : texts) {
      String unit = text.substring(0, Math.max(0, text.indexOf('=')));
      if (!List.of("messages", "recipients", "highPriority", BYTES).contains(unit)) {
        throw new IllegalArgumentException(
            ConfigProblems.quoted(text)
                + " is not a quota; write messages, recipients, bytes or highPriority with a limit, like recipients=1000/hour, or only unlimited");
      }
      Rate limit = limit(unit, text.substring(unit.length() + 1));
      if (limits.get(unit).stream().anyMatch(other -> other.period().equals(limit.period()))) {
        throw new IllegalArgumentException(
            ConfigProblems.quoted(text) + " is a second limit for the same period; keep one");
      }
      limits.put(unit, limit);
    }
    return new Quota(
        Quota.DEFAULT,
        limits.get("messages"),
        limits.get("recipients"),
        limits.get("highPriority"),
        limits.get(BYTES));
  }

  /** Reads the section. Untrusted accounts get limits for the units that their entries omit. */
  public static Quotas quotas(YamlSection section, boolean untrustedAccounts) {
    Map<String, Quota> accounts =
        new LinkedHashMap<>(entries(section.section("accounts"), QuotaReader::account, true));
    if (untrustedAccounts) {
      accounts.putIfAbsent(Quota.DEFAULT, UNTRUSTED);
      accounts.replaceAll((_, quota) -> quota.completedBy(UNTRUSTED));
    }
    Quotas quotas =
        new Quotas(accounts, entries(section.section("senderDomains"), QuotaReader::domain, false));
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
    String account = AsciiCase.equal(written, Quota.DEFAULT) ? Quota.DEFAULT : written.strip();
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
    List<Rate> kibibytes = limits(section, BYTES);
    boolean unlimited = section.flag(UNLIMITED, false);
    section.end();
    boolean limits =
        section.has("messages")
            || section.has(BYTES)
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
    return new Quota(entry, messages, recipients, high, kibibytes);
  }

  private static List<Rate> limits(YamlSection section, String key) {
    Map<Duration, Integer> lines = new HashMap<>();
    List<Rate> limits = new ArrayList<>();
    section
        .oneOrMore(
            key,
            PERIODS,
            (text, line) -> {
              Rate limit = limit(key, text);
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

  private static Rate limit(String unit, String text) {
    if (!unit.equals(BYTES)) {
      return limit(text);
    }
    int slash = Math.max(0, text.indexOf('/'));
    try {
      return limit(ByteSizes.parse(text.substring(0, slash)) / 1024 + text.substring(slash));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a quota; write a size of 1KiB to 950GiB and minute, hour or day, like 2GiB/day",
          e);
    }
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
