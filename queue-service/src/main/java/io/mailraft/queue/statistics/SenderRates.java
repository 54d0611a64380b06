package io.mailraft.queue.statistics;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.stored.StoredWitness;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.feedback.SenderRule.Action;
import io.mailraft.config.feedback.SenderRule.Trigger;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.queue.shard.row.Evidence;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Compares the recent mail of all accounts with rules. Belongs to one review. */
public final class SenderRates {
  /** Number of days with which a volume is compared. */
  private static final int HISTORY_DAYS = 30;

  /** No single mailbox starts a sanction, however low the minimum of the rule is. */
  private static final int SANCTION_MAILBOXES_MIN = 2;

  private final CountStore store;
  private final long nowHour;

  /** Counts by the first hour of a window, and by the id of the account. */
  private final Map<Long, Map<String, Counts>> windows = new HashMap<>();

  /** Witnesses by hour and account. Only read if the events of an account exceed a rule. */
  private final Map<Long, Map<String, List<StoredWitness>>> witnesses = new HashMap<>();

  /** Accepted deliveries on the busiest day, by the first day after the history, and by account. */
  private final LoadingCache<Long, Map<String, Long>> busiestDays;

  /**
   * Account that exceeds a rule.
   *
   * @param reason what was measured, as a sentence without the account
   */
  public record Violation(String account, String reason) {}

  /**
   * Rule to apply.
   *
   * @param insteadOf rule for which this alert stands in if the evidence is too weak for its action
   */
  public record Check(SenderRule rule, Optional<SenderRule> insteadOf) {}

  /** Mail of an account that a rule counts: that after a time, in Unix milliseconds. */
  private record Period(String account, Counts counts, long afterMillis) {}

  /** Returns the checks for the rules of a document, in their order. */
  public static List<Check> checks(List<SenderRule> rules) {
    List<Check> checks = new ArrayList<>();
    for (SenderRule rule : rules) {
      if (rule.isSanction() && rule.when() != Trigger.VOLUME) {
        checks.add(new Check(rule.asAlert(), Optional.of(rule)));
      }
      if (rule.action() != Action.NOTHING) {
        checks.add(new Check(rule, Optional.empty()));
      }
    }
    return checks;
  }

  /**
   * @param busiestDays result of {@link #historyCache}, which several reviews share
   */
  public SenderRates(
      CountStore store, LoadingCache<Long, Map<String, Long>> busiestDays, long nowMillis) {
    this.store = store;
    this.busiestDays = busiestDays;
    this.nowHour = nowMillis / CountStore.HOUR_MILLIS;
  }

  /** Returns a cache of the busiest earlier day of each account. */
  public static LoadingCache<Long, Map<String, Long>> historyCache(CountStore store) {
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
  public Counts since(String account, long hour) {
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
  public List<Violation> violations(Check check, Map<String, StoredSenderAction> last) {
    SenderRule rule = check.rule();
    // Witnesses must not be older than the counts, or repeated events would count.
    witnesses.clear();
    long fromHour = nowHour - rule.within().toHours();
    Map<String, Counts> afterEnd = afterEnd(last, fromHour);
    List<Violation> found = new ArrayList<>();
    window(fromHour)
        .forEach((account, all) -> {
          Optional<StoredSenderAction> before = Optional.ofNullable(last.get(account));
          if (all.events() < rule.minimum()
              || rule.except().contains(AccountIds.name(account))
              || before.filter(action -> action.getClosedMillis() == 0).isPresent()) {
            return;
          }
          Period period =
              new Period(
                  account,
                  afterEnd.getOrDefault(account, all),
                  before.map(StoredSenderAction::getClosedMillis).orElse(0L));
          reason(check, period, fromHour)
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
    last.forEach((account, action) -> {
      if (ends.containsKey(account)) {
        sums.computeIfAbsent(account, _ -> new Counts())
            .subtract(Counts.of(action.getClosedCounts()));
      }
    });
    return sums;
  }

  private Optional<String> reason(Check check, Period period, long fromHour) {
    Optional<String> reason = reason(check.rule(), period, fromHour);
    if (reason.isEmpty() || check.insteadOf().isEmpty()) {
      return reason;
    }
    SenderRule sanction = check.insteadOf().get();
    return reason(sanction, period, fromHour).isPresent()
        ? Optional.empty()
        : Optional.of(
            "%s; the action %s did not start, because it needs several mailboxes and counts only reports from reports.trusted"
                .formatted(reason.get(), sanction.action().id()));
  }

  private Optional<String> reason(SenderRule rule, Period period, long fromHour) {
    boolean trusted = rule.isSanction();
    Evidence bounces = trusted ? Evidence.TRUSTED_BOUNCE : Evidence.BOUNCE;
    long delivered = period.counts().get(Counter.DELIVERED);
    long ended = delivered + bounces.events(period.counts());
    return switch (rule.when()) {
      case UNKNOWN_RECIPIENTS ->
          share(
              rule,
              period,
              trusted ? Evidence.TRUSTED_UNKNOWN_RECIPIENT : Evidence.UNKNOWN_RECIPIENT,
              ended,
              "went to unknown recipients");
      case BOUNCES -> share(rule, period, bounces, ended, "bounced");
      case COMPLAINTS ->
          share(
              rule,
              period,
              trusted ? Evidence.TRUSTED_COMPLAINT : Evidence.COMPLAINT,
              delivered,
              "caused a complaint");
      case VOLUME ->
          volume(rule, period.account(), period.counts().get(Counter.ACCEPTED), fromHour);
    };
  }

  private Optional<String> share(
      SenderRule rule, Period period, Evidence kind, long all, String what) {
    long events = kind.events(period.counts());
    if (all < rule.minimum() || (double) events / all <= rule.above()) {
      return Optional.empty();
    }
    long part = mailboxes(period, kind, nowHour - rule.within().toHours());
    return (double) part / all <= rule.above()
            || (rule.isSanction() && part < SANCTION_MAILBOXES_MIN)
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

  /** Returns the number of events of a kind, without the repeated ones of each mailbox. */
  private long mailboxes(Period period, Evidence kind, long fromHour) {
    IntStream.Builder hashes = IntStream.builder();
    long withoutWitness = kind.events(period.counts());
    long firstHour = Math.max(fromHour, period.afterMillis() / CountStore.HOUR_MILLIS);
    for (long hour = firstHour; hour <= nowHour; hour++) {
      for (StoredWitness stored :
          witnesses
              .computeIfAbsent(hour, missing -> store.witnesses(missing).stored())
              .getOrDefault(period.account(), List.of())) {
        if (kind.isIn(stored.getWitness())
            && hour * CountStore.HOUR_MILLIS + stored.getLastMillis() > period.afterMillis()) {
          hashes.add(stored.getWitness().getMailbox());
          withoutWitness -= stored.getEvents();
        }
      }
    }
    return hashes.build().sorted().distinct().count() + Math.max(0, withoutWitness);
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
