package io.mailraft.config.zone;

import io.mailraft.config.value.SitePattern;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Daily limits of a new source at each large receiver, counted over the cluster. Days are in UTC.
 *
 * @param start first day; empty for the day on which the setting is applied
 * @param steps maximum number of sends on a day, for each step; after the last one there is no
 *     limit
 * @param automatic whether the steps follow the results; otherwise each of them lasts one day
 * @param overflow zone that delivers the mail for which all sources of the pool have no sends left
 */
public record WarmUp(
    Optional<LocalDate> start, List<Integer> steps, boolean automatic, Optional<String> overflow) {

  /** Default limit of the last step of an automatic warm-up. */
  public static final int TARGET = 50_000;

  /** Name under which all small receivers count together. */
  public static final String OTHER = "other";

  /** MX hosts of the receivers that count separately without an entry in {@code receivers}. */
  public static final List<String> LARGE_RECEIVERS =
      List.of(
          "*.google.com",
          "*.protection.outlook.com",
          "*.yahoodns.net",
          "*.icloud.com",
          "*.comcast.net",
          "*.gmx.net",
          "*.web.de");

  /** Main domains of {@link #LARGE_RECEIVERS} that are no part of the names of their MX hosts. */
  private static final Set<String> OWN_DOMAINS =
      Set.of(
          "gmail.com",
          "googlemail.com",
          "hotmail.com",
          "live.com",
          "yahoo.com",
          "aol.com",
          "me.com",
          "gmx.de");

  private static final int FIRST_LIMIT = 50;

  public WarmUp {
    steps = List.copyOf(steps);
  }

  /** Returns the steps 50, 100, 200, 500, 1,000 and so on. The last one is the target. */
  public static List<Integer> stepsUpTo(int target) {
    List<Integer> steps = new ArrayList<>();
    for (long limit = FIRST_LIMIT; limit < target; ) {
      steps.add((int) limit);
      limit = steps.size() % 3 == 0 ? limit * 5 / 2 : limit * 2;
    }
    steps.add(target);
    return steps;
  }

  /**
   * Returns whether a recipient domain belongs to the operator of its site. No customer writes the
   * refusals for such a domain.
   */
  public static boolean isOwnDomain(String domain, String site) {
    return OWN_DOMAINS.contains(domain)
        || ("." + SitePattern.withoutPort(site)).endsWith("." + domain);
  }

  /** Returns whether a day, numbered from the Unix epoch, is before the start. */
  public boolean startsAfter(long day) {
    return start.filter(first -> first.toEpochDay() > day).isPresent();
  }
}
