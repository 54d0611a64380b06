package io.mailraft.queue.statistics;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Compares the recent mail of all accounts with rules. Belongs to one review. */
final class SenderRates {
  /** Number of days with which a volume is compared. */
  private static final int HISTORY_DAYS = 30;

  private final CountStore store;
  private final long nowHour;

  /** Counts by the first hour of a window, and by the id of the account. */
  private final Map<Long, Map<String, Counts>> windows = new HashMap<>();

  /** Accepted deliveries on the busiest day, by the first day after the history, and by account. */
  private final LoadingCache<Long, Map<String, Long>> busiestDays;

  /**
   * Account that exceeds a rule.
   *
   * @param reason what was measured, as a sentence without the account
   */
  record Violation(String account, String reason) {}

  /**
   * @param busiestDays result of {@link #historyCache}, which several reviews share
   */
  SenderRates(CountStore store, LoadingCache<Long, Map<String, Long>> busiestDays, long nowMillis) {
    this.store = store;
    this.busiestDays = busiestDays;
    this.nowHour = nowMillis / CountStore.HOUR_MILLIS;
  }

  /** Returns a cache of the busiest earlier day of each account. */
  static LoadingCache<Long, Map<String, Long>> historyCache(CountStore store) {
    return CacheBuilder.newBuilder()
        .expireAfterWrite(Duration.ofMinutes(10))
        .build(CacheLoader.from(endDay -> busiestDays(store, endDay)));
  }

  private static Map<String, Long> busiestDays(CountStore store, long endDay) {
    Map<String, Long> busiest = new HashMap<>();
    for (long day = endDay - HISTORY_DAYS; day < endDay; day++) {
      sums(store, day * CountStore.DAY_HOURS, (day + 1) * CountStore.DAY_HOURS)
          .forEach(
              (account, counts) -> busiest.merge(account, counts.get(Counter.ACCEPTED), Math::max));
    }
    return busiest;
  }

  private static Map<String, Counts> sums(CountStore store, long fromHour, long toHour) {
    Map<String, Counts> sums = new HashMap<>();
    store.scan(
        View.of(Property.ACCOUNT),
        fromHour,
        toHour,
        false,
        (row, _) -> sums.computeIfAbsent(row.getName(), _ -> new Counts()).add(row.getCounts()));
    sums.remove("");
    sums.remove(CountTable.OTHER);
    return sums;
  }

  /** Returns the counts of an account from an hour until now. */
  Counts since(String account, long hour) {
    return new Counts().add(window(hour).getOrDefault(account, new Counts()));
  }

  private Map<String, Counts> window(long fromHour) {
    return windows.computeIfAbsent(fromHour, _ -> sums(store, fromHour, nowHour + 1));
  }

  /**
   * Returns the accounts that exceed a rule.
   *
   * @param last last action of this rule, by account. An account with an action that is not closed
   *     is skipped, and mail before the end of an action does not count again
   */
  List<Violation> violations(SenderRule rule, Map<String, StoredSenderAction> last) {
    long fromHour = nowHour - rule.within().toHours();
    Map<String, Counts> afterEnd = afterEnd(last, fromHour);
    List<Violation> found = new ArrayList<>();
    window(fromHour)
        .forEach(
            (account, all) -> {
              Optional<StoredSenderAction> before = Optional.ofNullable(last.get(account));
              if (all.events() < rule.minimum()
                  || rule.except().contains(AccountIds.name(account))
                  || before.filter(action -> action.getClosedMillis() == 0).isPresent()) {
                return;
              }
              reason(rule, account, afterEnd.getOrDefault(account, all), fromHour)
                  .ifPresent(reason -> found.add(new Violation(account, reason)));
            });
    return found;
  }

  /**
   * Returns the counts since the end of each action that has ended in a window. Reads each hour
   * once.
   */
  private Map<String, Counts> afterEnd(Map<String, StoredSenderAction> last, long fromHour) {
    Map<String, Long> ends = new HashMap<>();
    last.forEach(
        (account, action) -> ends.put(account, action.getClosedMillis() / CountStore.HOUR_MILLIS));
    ends.values().removeIf(hour -> hour < fromHour);
    Map<String, Counts> sums = new HashMap<>();
    long firstHour = ends.values().stream().min(Long::compare).orElse(nowHour + 1);
    store.scan(
        View.of(Property.ACCOUNT),
        firstHour,
        nowHour + 1,
        true,
        (row, hour) -> {
          if (hour >= ends.getOrDefault(row.getName(), Long.MAX_VALUE)) {
            sums.computeIfAbsent(row.getName(), _ -> new Counts()).add(row.getCounts());
          }
        });
    last.forEach(
        (account, action) -> {
          if (ends.containsKey(account)) {
            sums.computeIfAbsent(account, _ -> new Counts())
                .subtract(Counts.of(action.getClosedCounts()));
          }
        });
    return sums;
  }

  private Optional<String> reason(SenderRule rule, String account, Counts counts, long fromHour) {
    long bounced = counts.get(Counter.BOUNCED);
    long ended = counts.get(Counter.DELIVERED) + bounced;
    return switch (rule.when()) {
      case UNKNOWN_RECIPIENTS ->
          share(
              rule,
              counts.refusals(true, ReplyCategory.RECIPIENT_UNKNOWN),
              ended,
              "went to unknown recipients");
      case BOUNCES -> share(rule, bounced, ended, "bounced");
      case COMPLAINTS ->
          share(
              rule,
              counts.get(Counter.COMPLAINED),
              counts.get(Counter.DELIVERED),
              "caused a complaint");
      case VOLUME -> volume(rule, account, counts.get(Counter.ACCEPTED), fromHour);
    };
  }

  private static Optional<String> share(SenderRule rule, long part, long all, String what) {
    return all < rule.minimum() || (double) part / all <= rule.above()
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "%,d of %,d deliveries (%.2f %%) %s within %s; the limit is %.2f %%",
                part,
                all,
                100.0 * part / all,
                what,
                Durations.format(rule.within()),
                100 * rule.above()));
  }

  /** An account without earlier mail has no usual volume. Its quota limits it. */
  private Optional<String> volume(SenderRule rule, String account, long accepted, long fromHour) {
    if (accepted < rule.minimum()) {
      return Optional.empty();
    }
    long busiest =
        busiestDays.getUnchecked(fromHour / CountStore.DAY_HOURS).getOrDefault(account, 0L);
    double days = Math.max(1, rule.within().toHours() / (double) CountStore.DAY_HOURS);
    return busiest == 0 || accepted <= rule.above() * busiest * days
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "%,d deliveries were accepted within %s; the busiest of the %d days before had %,d",
                accepted,
                Durations.format(rule.within()),
                HISTORY_DAYS,
                busiest));
  }
}
