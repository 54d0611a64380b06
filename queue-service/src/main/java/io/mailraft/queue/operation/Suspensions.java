package io.mailraft.queue.operation;

import io.mailraft.api.log.EntryChange;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.KeyValueStore;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Suspensions of zones, domains, sites, sources and accounts. A suspension is replicated, applies
 * to every node, and lasts until it is ended or its time is over (I10). Thread-safe. Changes block
 * until they are committed and this node has applied them.
 */
public final class Suspensions {
  private static final Logger LOG = LoggerFactory.getLogger(Suspensions.class);

  /**
   * Maximum number of suspended domains, sites, sources and accounts, including ended ones. Domains
   * of suspended sites count.
   */
  static final int TARGETS_MAX = 20_000;

  /**
   * Maximum number of suspended zones: ten times the maximum number of zones in a document. Zones
   * do not count towards the other limits, so that an operator can always stop mail.
   */
  static final int ZONES_MAX = 10_000;

  /**
   * Limit of the characters of active suspensions, because each status response has all of them.
   */
  private static final int LISTED_CHARS_MAX = 1_000_000;

  /** Characters that a suspension counts in addition to its texts. */
  private static final int LISTED_CHARS_EACH = 100;

  /** Time after which an ended suspension is forgotten. Mail has expired by then. */
  private static final Duration ENDED_KEPT = Duration.ofDays(30);

  /** Maximum number of entries in one write. */
  private static final int WRITE_ENTRIES_MAX = 500;

  /** Author of the suspensions of automatic actions. */
  public static final String AUTOMATIC_AUTHOR = "mailraft";

  private final ControlStateMachine stateMachine;
  private final KeyValueStore entries;
  private final InstantSource clock;

  private volatile Consumer<SuspensionTarget> timeOver = _ -> {};

  public Suspensions(ControlStateMachine stateMachine, KeyValueStore entries, InstantSource clock) {
    this.stateMachine = stateMachine;
    this.entries = entries;
    this.clock = clock;
  }

  /**
   * Sets the receiver of targets whose suspension has ended by itself. Called on this node only.
   */
  public void onTimeOver(Consumer<SuspensionTarget> receiver) {
    timeOver = receiver;
  }

  /**
   * Returns all active suspensions as applied by this node, sorted by kind and name. Domains that
   * were suspended with their site are left out.
   */
  public Map<SuspensionTarget, Suspension> active() {
    Map<SuspensionTarget, Suspension> active = new TreeMap<>();
    stateMachine
        .current()
        .targets()
        .all()
        .forEach((target, suspension) -> {
          if (suspension.isActive() && suspension.site().isEmpty()) {
            active.put(target, suspension);
          }
        });
    return active;
  }

  /** Returns the active suspension of a target. */
  public Optional<Suspension> find(SuspensionTarget target) {
    return stateMachine.current().targets().find(target.kind(), target.name());
  }

  /**
   * Suspends a target. A zone stays suspended even if it is removed from the cluster document.
   *
   * @param untilMillis time at which the suspension ends by itself, Unix milliseconds; 0: never
   * @return false if the target was already suspended; its suspension is unchanged then. If one of
   *     the two is automatic, the one that lasts longer stays
   * @throws QueueException if the result is unknown after the timeout, in which case the change may
   *     still be applied later; or if there are too many suspensions
   */
  public boolean suspend(SuspensionTarget target, String author, String reason, long untilMillis)
      throws QueueException {
    entries.catchUp(); // Another node can have resumed the target just now.
    if (target.kind() != Kind.ZONE && listedChars() >= LISTED_CHARS_MAX) {
      throw new QueueException(
          Reason.INVALID,
          "limit of "
              + LISTED_CHARS_MAX
              + " characters of active suspensions reached; resume some, or suspend a zone instead");
    }
    return put(target, new Suspension(author, reason, clock.millis(), untilMillis, 0, ""));
  }

  private int listedChars() {
    return stateMachine.current().targets().all().entrySet().stream()
        .filter(entry -> entry.getKey().kind() != Kind.ZONE)
        .filter(entry -> entry.getValue().isActive() && entry.getValue().site().isEmpty())
        .mapToInt(entry ->
            LISTED_CHARS_EACH
                + entry.getKey().name().length()
                + entry.getValue().author().length()
                + entry.getValue().reason().length())
        .sum();
  }

  private boolean put(SuspensionTarget target, Suspension suspension) throws QueueException {
    SuspendedTargets targets = stateMachine.current().targets();
    if (target.kind() == Kind.ZONE) {
      if (targets.zones().size() >= ZONES_MAX && find(target).isEmpty()) {
        throw new QueueException(
            Reason.INVALID,
            "limit of suspended zones reached: " + ZONES_MAX + "; resume a zone first");
      }
    } else if (targets.all().size() - targets.zones().size() >= TARGETS_MAX) {
      throw new QueueException(
          Reason.INVALID,
          "limit of "
              + TARGETS_MAX
              + " suspensions reached, including those that ended in the last "
              + ENDED_KEPT.toDays()
              + " days and the domains of suspended receivers; suspend a zone instead");
    }
    return entries
        .update(
            SuspendedTargets.NAMESPACE,
            target.key(),
            current -> {
              // A domain that was suspended with its site gets the suspension of the operator.
              boolean kept =
                  current
                      .filter(old ->
                          old.isActive() && (old.site().isEmpty() || !suspension.site().isEmpty()))
                      .isPresent();
              return kept ? current.map(old -> longer(old, suspension)) : Optional.of(suspension);
            })
        .changed();
  }

  private static Suspension longer(Suspension old, Suspension next) {
    boolean isAutomatic = List.of(old.author(), next.author()).contains(AUTOMATIC_AUTHOR);
    boolean outlasts =
        old.untilMillis() > 0
            && (next.untilMillis() == 0 || next.untilMillis() > old.untilMillis());
    return isAutomatic && outlasts
        ? new Suspension(
            next.author(), next.reason(), old.stampMillis(), next.untilMillis(), 0, next.site())
        : old;
  }

  /**
   * Suspends a domain because its site is suspended. The leaders of the shards know domains, but
   * not sites. Has no effect if the site is not suspended any more.
   *
   * @param site name of the suspended site
   * @throws QueueException as for {@link #suspend}
   */
  public void suspendWithSite(String domain, String site) throws QueueException {
    Optional<Suspension> suspension = find(new SuspensionTarget(Kind.RECEIVER, site));
    if (suspension.isPresent()) {
      put(new SuspensionTarget(Kind.DOMAIN, domain), suspension.get().ofSite(site));
    }
  }

  /**
   * Ends a suspension.
   *
   * @return false if the target was not suspended
   * @throws QueueException if the result is unknown after the timeout; the change may still be
   *     applied later
   */
  public boolean resume(SuspensionTarget target) throws QueueException {
    entries.catchUp(); // Another node can have suspended the target just now.
    long now = clock.millis();
    boolean changed =
        entries
            .update(
                SuspendedTargets.NAMESPACE,
                target.key(),
                current -> current.flatMap(suspension -> ended(target, suspension, now)))
            .changed();
    if (changed && target.kind() == Kind.RECEIVER) {
      tidy();
    }
    return changed;
  }

  /**
   * Returns what is kept of a suspension after its end. Nothing is kept for a zone, because the
   * shards record in their logs which waiting time of a zone does not count.
   */
  private static Optional<Suspension> ended(
      SuspensionTarget target, Suspension suspension, long nowMillis) {
    return target.kind() == Kind.ZONE
        ? Optional.empty()
        : Optional.of(suspension.isActive() ? suspension.ended(nowMillis) : suspension);
  }

  /**
   * Runs {@link #tidy} if this node leads the control group and there is something to do. Called
   * periodically.
   */
  public void tidyIfLeading() throws QueueException {
    long now = clock.millis();
    ClusterState state = stateMachine.current();
    boolean due =
        state.targets().all().entrySet().stream()
            .anyMatch(entry -> next(entry, state.targets(), now).isPresent());
    if (due && entries.leading()) {
      tidy();
    }
  }

  /** What happens to an entry now. */
  private enum Step {
    END,
    FORGET
  }

  private static Optional<Step> next(
      Map.Entry<SuspensionTarget, Suspension> entry, SuspendedTargets targets, long nowMillis) {
    Suspension suspension = entry.getValue();
    if (!suspension.isActive()) {
      return nowMillis - suspension.endedMillis() > ENDED_KEPT.toMillis()
          ? Optional.of(Step.FORGET)
          : Optional.empty();
    }
    boolean siteResumed =
        !suspension.site().isEmpty() && targets.find(Kind.RECEIVER, suspension.site()).isEmpty();
    return suspension.isOver(nowMillis) || siteResumed ? Optional.of(Step.END) : Optional.empty();
  }

  /**
   * Ends the suspensions whose time is over, and those of domains whose site was resumed. Forgets
   * suspensions that ended long ago.
   */
  private void tidy() throws QueueException {
    long now = clock.millis();
    SuspendedTargets targets = stateMachine.current().targets();
    List<EntryChange> changes = new ArrayList<>();
    List<SuspensionTarget> over = new ArrayList<>();
    for (Map.Entry<SuspensionTarget, Suspension> entry : targets.all().entrySet()) {
      Optional<EntryChange> change =
          next(entry, targets, now)
              .flatMap(step -> change(entry.getKey(), entry.getValue(), step, now));
      if (change.isPresent()) {
        changes.add(change.get());
        if (entry.getValue().isOver(now)) {
          LOG.info("suspension ended: its time is over target=\"{}\"", entry.getKey());
          if (entry.getValue().site().isEmpty()) {
            over.add(entry.getKey());
          }
        }
      }
      if (changes.size() == WRITE_ENTRIES_MAX) {
        // If another writer has changed an entry, nothing is written, and the next call retries.
        entries.write(changes);
        changes.clear();
      }
    }
    if (entries.write(changes)) {
      over.forEach(timeOver);
    }
  }

  /** Returns the change for a step; empty if the target has got another suspension meanwhile. */
  private Optional<EntryChange> change(
      SuspensionTarget target, Suspension seen, Step step, long nowMillis) {
    return entries
        .get(SuspendedTargets.NAMESPACE, target.key())
        .filter(row -> row.value().equals(seen))
        .map(row ->
            ended(target, seen, nowMillis)
                .filter(_ -> step == Step.END)
                .map(row::replacement)
                .orElseGet(row::deletion));
  }
}
