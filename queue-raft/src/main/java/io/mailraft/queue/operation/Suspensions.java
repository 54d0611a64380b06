package io.mailraft.queue.operation;

import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ResumeZone;
import io.mailraft.api.log.SuspendZone;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.LeaderClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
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

  /** Long enough for an election, and shorter than the timeout of the operator's command. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /**
   * Maximum number of suspended domains, sites, sources and accounts, including ended ones. Domains
   * of suspended sites count.
   */
  static final int TARGETS_MAX = 20_000;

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

  private final LeaderClient client;
  private final ControlStateMachine stateMachine;
  private final KeyValueStore entries;
  private final InstantSource clock;
  private final AtomicBoolean tidying = new AtomicBoolean();
  private volatile Consumer<SuspensionTarget> timeOver = _ -> {};

  public Suspensions(
      LeaderClient client,
      ControlStateMachine stateMachine,
      KeyValueStore entries,
      InstantSource clock) {
    this.client = client;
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

  /** Returns the suspensions of zones by name, as applied by this node. */
  public Map<String, Suspension> present() {
    return stateMachine.current().suspensions();
  }

  /**
   * Returns all active suspensions as applied by this node, sorted by kind and name. Domains that
   * were suspended with their site are left out.
   */
  public Map<SuspensionTarget, Suspension> active() {
    Map<SuspensionTarget, Suspension> active = new TreeMap<>();
    ClusterState state = stateMachine.current();
    state
        .suspensions()
        .forEach((zone, order) -> active.put(new SuspensionTarget(Kind.ZONE, zone), order));
    state
        .targets()
        .all()
        .forEach(
            (target, order) -> {
              if (order.isActive() && order.site().isEmpty()) {
                active.put(target, order);
              }
            });
    return active;
  }

  /** Returns the active suspension of a target. */
  public Optional<Suspension> find(SuspensionTarget target) {
    return target.kind() == Kind.ZONE
        ? Optional.ofNullable(present().get(target.name()))
        : stateMachine.current().targets().find(target.kind(), target.name());
  }

  /**
   * Suspends a target.
   *
   * @param untilMillis time at which the suspension ends by itself, Unix milliseconds; 0: never
   * @return false if the target was already suspended; its suspension is unchanged then
   * @throws QueueException if the result is unknown after the timeout, in which case the change may
   *     still be applied later; or if there are too many suspensions
   */
  public boolean suspend(SuspensionTarget target, String author, String reason, long untilMillis)
      throws QueueException {
    if (target.kind() == Kind.ZONE) {
      return order(
          Record.newBuilder()
              .setSuspendZone(
                  SuspendZone.newBuilder()
                      .setZone(target.name())
                      .setAuthor(author)
                      .setReason(reason)
                      .setUntilMillis(untilMillis))
              .build());
    }
    if (listedChars() >= LISTED_CHARS_MAX) {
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
        .filter(entry -> entry.getValue().isActive() && entry.getValue().site().isEmpty())
        .mapToInt(
            entry ->
                LISTED_CHARS_EACH
                    + entry.getKey().name().length()
                    + entry.getValue().author().length()
                    + entry.getValue().reason().length())
        .sum();
  }

  private boolean put(SuspensionTarget target, Suspension order) throws QueueException {
    if (stateMachine.current().targets().all().size() >= TARGETS_MAX) {
      throw new QueueException(
          Reason.INVALID,
          "limit of "
              + TARGETS_MAX
              + " suspensions reached, including those that ended in the last "
              + ENDED_KEPT.toDays()
              + " days and the domains of suspended sites; suspend a zone instead");
    }
    return entries
        .update(
            SuspendedTargets.NAMESPACE,
            target.key(),
            current -> {
              // A domain that was suspended with its site gets the order of the operator.
              boolean kept =
                  current
                      .filter(
                          old ->
                              old.isActive() && (old.site().isEmpty() || !order.site().isEmpty()))
                      .isPresent();
              return kept ? current : Optional.of(order);
            })
        .changed();
  }

  /**
   * Suspends a domain because its site is suspended. The leaders of the shards know domains, but
   * not sites. Has no effect if the site is not suspended any more.
   *
   * @param site name of the suspended site
   * @throws QueueException as for {@link #suspend}
   */
  public void suspendWithSite(String domain, String site) throws QueueException {
    Optional<Suspension> order = find(new SuspensionTarget(Kind.SITE, site));
    if (order.isPresent()) {
      put(new SuspensionTarget(Kind.DOMAIN, domain), order.get().ofSite(site));
    }
  }

  /**
   * Ends a suspension.
   *
   * @return false if the target was not suspended
   * @throws QueueException if the result is unknown after the timeout; the change may still be
   *     applied later
   */
  public boolean resume(SuspensionTarget target, String author, String reason)
      throws QueueException {
    if (target.kind() == Kind.ZONE) {
      return order(
          Record.newBuilder()
              .setResumeZone(
                  ResumeZone.newBuilder()
                      .setZone(target.name())
                      .setAuthor(author)
                      .setReason(reason))
              .build());
    }
    if (find(target).isEmpty()) {
      return false;
    }
    long now = clock.millis();
    var _ =
        entries.update(
            SuspendedTargets.NAMESPACE,
            target.key(),
            current -> current.map(value -> end(value, now)));
    if (target.kind() == Kind.SITE) {
      tidy();
    }
    return true;
  }

  private static Suspension end(Suspension order, long nowMillis) {
    return order.isActive() ? order.ended(nowMillis) : order;
  }

  /**
   * Starts {@link #tidy} if this node leads the control group and there is something to do. Called
   * periodically; does not block.
   */
  public void tidyIfLeading() {
    long now = clock.millis();
    ClusterState state = stateMachine.current();
    boolean due =
        state.suspensions().values().stream().anyMatch(choice -> choice.isOver(now))
            || state.targets().all().entrySet().stream()
                .anyMatch(entry -> next(entry, state.targets(), now).isPresent());
    if (due && entries.leading() && tidying.compareAndSet(false, true)) {
      Thread.ofVirtual()
          .name("suspensions")
          .start(
              () -> {
                try {
                  tidy();
                } catch (QueueException | RuntimeException e) {
                  LOG.warn("cannot end suspensions, retrying: {}", e.getMessage());
                } finally {
                  tidying.set(false);
                }
              });
    }
  }

  /** What happens to an entry now. */
  private enum Step {
    END,
    FORGET
  }

  private static Optional<Step> next(
      Map.Entry<SuspensionTarget, Suspension> entry, SuspendedTargets targets, long nowMillis) {
    Suspension order = entry.getValue();
    if (!order.isActive()) {
      return nowMillis - order.endedMillis() > ENDED_KEPT.toMillis()
          ? Optional.of(Step.FORGET)
          : Optional.empty();
    }
    boolean siteResumed =
        !order.site().isEmpty() && targets.find(Kind.SITE, order.site()).isEmpty();
    return order.isOver(nowMillis) || siteResumed ? Optional.of(Step.END) : Optional.empty();
  }

  /**
   * Ends the suspensions whose time is over, and those of domains whose site was resumed. Forgets
   * suspensions that ended long ago.
   */
  private void tidy() throws QueueException {
    long now = clock.millis();
    for (Map.Entry<String, Suspension> zone : present().entrySet()) {
      if (zone.getValue().isOver(now)) {
        resume(new SuspensionTarget(Kind.ZONE, zone.getKey()), "mailraft", "its time is over");
        LOG.info("suspension ended: its time is over target=\"zone {}\"", zone.getKey());
      }
    }
    SuspendedTargets targets = stateMachine.current().targets();
    List<EntryChange> changes = new ArrayList<>();
    List<SuspensionTarget> over = new ArrayList<>();
    for (Map.Entry<SuspensionTarget, Suspension> entry : targets.all().entrySet()) {
      Optional<Step> step = next(entry, targets, now);
      if (step.isPresent()) {
        change(entry.getKey(), step.get(), now).ifPresent(changes::add);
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

  private Optional<EntryChange> change(SuspensionTarget target, Step step, long nowMillis) {
    return entries
        .get(SuspendedTargets.NAMESPACE, target.key())
        .map(
            row ->
                step == Step.FORGET
                    ? row.deletion()
                    : row.replacement(end(row.value(), nowMillis)));
  }

  private boolean order(Record record) throws QueueException {
    return switch (client.decide(record, TIMEOUT)) {
      case ApplyResult.Accepted(long index, long changed) -> changed > 0;
      case ApplyResult.Refused(long index, String detail) ->
          throw new QueueException(Reason.INVALID, detail + " (log index " + index + ")");
    };
  }
}
