package io.mailraft.queue.automation;

import com.google.common.collect.Lists;
import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredWarmUp;
import io.mailraft.api.stored.StoredWarmUpDay;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.LargeReceivers;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.grants.WarmUpSteps;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.statistics.CountStore;
import io.mailraft.queue.statistics.WarmUpDay;
import io.mailraft.queue.statistics.WarmUpDay.Decision;
import io.mailraft.queue.statistics.WarmUpResults;
import java.time.Duration;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Daily decisions about the steps of warm-ups, and the changes of operators
 * (docs/operate/warm-up.md). Both are replicated (I10). Thread-safe.
 *
 * <p>A state names the day for which it was decided, and is replaced only if it has not changed
 * since it was read. So each day counts once, even if two nodes believe that they lead.
 */
public final class WarmUps implements WarmUpResults.Reviewer {
  private static final Logger LOG = LoggerFactory.getLogger(WarmUps.class);
  private static final Namespace<StoredWarmUp> NAMESPACE = ControlStateMachine.WARM_UPS;

  /** Days for which a step is kept after its source or receiver has left the document. */
  private static final int REMOVED_KEPT_DAYS = 30;

  /** Days of results that one run reads. The next run continues. */
  private static final int RESULTS_MAX = 2_000;

  private final KeyValueStore entries;
  private final Supplier<WarmUpSteps> steps;
  private final Supplier<Optional<NodeAssignment>> assignment;
  private final InstantSource clock;

  public WarmUps(
      KeyValueStore entries,
      Supplier<WarmUpSteps> steps,
      Supplier<Optional<NodeAssignment>> assignment,
      InstantSource clock) {
    this.entries = entries;
    this.steps = steps;
    this.assignment = assignment;
    this.clock = clock;
  }

  private ClusterDocumentSettings settings() {
    return assignment.get().map(NodeAssignment::settings).orElse(ClusterDocumentSettings.NONE);
  }

  private long today() {
    return clock.millis() / CountStore.DAY_MILLIS;
  }

  @Override
  public Optional<WarmUpResults> results(long day) {
    return assignment.get().map(now -> new WarmUpResults(entries, now.settings(), day));
  }

  /**
   * Decides about all steps whose day has ended. Called on the control leader.
   *
   * @param today day before which all results are collected
   */
  @Override
  public void review(long today) throws QueueException {
    Optional<NodeAssignment> now = assignment.get();
    if (now.isEmpty()) {
      return;
    }
    ClusterDocumentSettings settings = now.get().settings();
    Map<String, WarmUp> warmUps = settings.warmUps();
    Set<String> receivers = warmUps.isEmpty() ? Set.of() : settings.warmUpReceivers();
    recordPauses(now.get());
    List<Row<StoredWarmUpDay>> ended =
        entries
            .all(WarmUpResults.NAMESPACE, "")
            .takeWhile(row -> WarmUpResults.dayOf(row.key()) < today)
            .limit(RESULTS_MAX)
            .toList();
    Map<WarmUpKey, List<Row<StoredWarmUpDay>>> due = new HashMap<>();
    for (Row<StoredWarmUpDay> row : ended) {
      WarmUpResults.warmUpOf(row.key())
          .ifPresent(key -> due.computeIfAbsent(key, _ -> new ArrayList<>()).add(row));
    }
    boolean complete = ended.size() < RESULTS_MAX;
    WarmUpSteps known = steps.get();
    Set<WarmUpKey> keys = complete ? keys(known, warmUps) : new HashSet<>();
    keys.addAll(due.keySet());
    List<EntryChange> changes = new ArrayList<>();
    for (WarmUpKey key : keys) {
      Optional<WarmUp> warmUp =
          Optional.ofNullable(warmUps.get(key.source()))
              .filter(_ -> receivers.contains(key.receiver()));
      List<Row<StoredWarmUpDay>> days = due.getOrDefault(key, List.of());
      if (warmUp.isEmpty()) {
        changes.addAll(removal(key, known, today));
      } else if (!days.isEmpty() || isDue(key, warmUp.get(), known, today)) {
        changes.add(decide(key, warmUp.get(), days, complete ? today : 0));
      }
    }
    for (List<EntryChange> part : Lists.partition(changes, WarmUpResults.WRITTEN_MAX)) {
      if (!entries.write(part)) {
        return; // An operator or another leader was faster. The next run reads their result.
      }
      part.forEach(change -> log(change, known));
    }
    entries.deleteUnchanged(ended.stream().map(Row::deletion));
  }

  /** Mail that another source takes over leaves no refusal in the journals. */
  private void recordPauses(NodeAssignment now) throws QueueException {
    long today = today();
    WarmUpResults results = new WarmUpResults(entries, now.settings(), today);
    for (ReceiverAction pause : now.actions().pauses()) {
      boolean isOfReceiver =
          pause
              .domain()
              .map(domain -> LargeReceivers.isOwnDomain(domain, pause.site()))
              .orElse(true);
      if (isOfReceiver && pause.sinceMillis() / CountStore.DAY_MILLIS == today) {
        results.addPause(pause.source(), pause.zone(), pause.site());
      }
    }
    for (List<EntryChange> write : results.writes(List.of())) {
      var _ = entries.write(write);
    }
  }

  private static Set<WarmUpKey> keys(WarmUpSteps known, Map<String, WarmUp> warmUps) {
    Set<WarmUpKey> keys = new HashSet<>(known.stored().keySet());
    warmUps.keySet().forEach(source -> keys.add(new WarmUpKey(source, WarmUp.OTHER)));
    return keys;
  }

  private static boolean isDue(WarmUpKey key, WarmUp warmUp, WarmUpSteps known, long today) {
    StoredWarmUp state = known.state(key, warmUp, today);
    return state.getDay() < today || !state.equals(known.stored().get(key));
  }

  private List<EntryChange> removal(WarmUpKey key, WarmUpSteps known, long today) {
    StoredWarmUp state = known.stored().get(key);
    return state == null || state.getDay() + REMOVED_KEPT_DAYS >= today
        ? List.of()
        : entries.get(NAMESPACE, key.counter()).map(Row::deletion).stream().toList();
  }

  /**
   * Returns the change that decides about some days with results, oldest first.
   *
   * @param today day before which all other days had no mail
   */
  private EntryChange decide(
      WarmUpKey key, WarmUp warmUp, List<Row<StoredWarmUpDay>> days, long today) {
    // The revision is read first. With a newer state, the write then fails.
    long revision = entries.revision(NAMESPACE, key.counter());
    long first = days.isEmpty() ? today : WarmUpResults.dayOf(days.getFirst().key());
    StoredWarmUp before = steps.get().state(key, warmUp, first);
    StoredWarmUp state = before;
    for (Row<StoredWarmUpDay> row : days) {
      long day = WarmUpResults.dayOf(row.key());
      state = day < state.getDay() ? state : after(state, warmUp, day, row.value());
    }
    if (state.getDay() < today) {
      state =
          state.equals(before) || !warmUp.automatic()
              ? after(state, warmUp, today - 1, StoredWarmUpDay.getDefaultInstance())
              : state.toBuilder().setDay(today).build();
    }
    return NAMESPACE.put(key.counter(), state, revision);
  }

  /** Returns the state after a day. */
  private static StoredWarmUp after(
      StoredWarmUp state, WarmUp warmUp, long day, StoredWarmUpDay results) {
    int step = WarmUpSteps.step(state, warmUp, day + 1);
    StoredWarmUp.Builder next = state.toBuilder().setDay(day + 1).setStep(step);
    if (!warmUp.automatic() || step == warmUp.steps().size()) {
      return next.build();
    }
    Decision decision = new WarmUpDay(results).decide(warmUp.steps().get(step));
    int change = Math.clamp(decision.change(), step == 0 ? 0 : -1, state.getHeld() ? 0 : 1);
    return next.setStep(step + change)
        .setDecision(change == 0 ? "kept" : change > 0 ? "advanced" : "lowered")
        .setUnused(decision.unused())
        .setReason("on " + LocalDate.ofEpochDay(day) + ", " + decision.reason())
        .build();
  }

  private void log(EntryChange change, WarmUpSteps before) {
    if (!change.getDelete()) {
      WarmUpKey key = WarmUpKey.ofCounter(change.getKey()).orElseThrow();
      StoredWarmUp state = NAMESPACE.parse(change.getKey(), change.getValue());
      StoredWarmUp old = before.stored().getOrDefault(key, StoredWarmUp.getDefaultInstance());
      if (state.getAutomatic() && state.getStep() != old.getStep()) {
        LOG.info(
            "warm-up changed its step source={} receiver={} step={} reason=\"{}\"",
            key.source(),
            key.receiver(),
            state.getStep() + 1,
            state.getReason());
      }
    }
  }

  /**
   * Keeps warm-ups from advancing. Bad results still lower the step of an automatic one.
   *
   * @param receiver empty for all receivers
   * @param why who holds them, and why
   * @throws NoSuchElementException if the source has no warm-up, or the receiver is unknown
   */
  public void hold(String source, String receiver, String why) throws QueueException {
    change(source, receiver, (state, _) -> state.setHeld(true).setHeldReason(why));
  }

  /** Ends a {@link #hold}, and has its parameters and errors. */
  public void release(String source, String receiver) throws QueueException {
    change(source, receiver, (state, _) -> state.setHeld(false).clearHeldReason());
  }

  /**
   * Sets the step of today. The other parameters and errors are those of {@link #hold}.
   *
   * @param step from 1; empty to end the warm-up
   * @throws IllegalArgumentException if the warm-up has no such step
   */
  public void set(String source, String receiver, OptionalInt step, String why)
      throws QueueException {
    change(
        source,
        receiver,
        (state, warmUp) -> {
          int count = warmUp.steps().size();
          if (step.isPresent() && (step.getAsInt() < 1 || step.getAsInt() > count)) {
            throw new IllegalArgumentException(
                "step: must be 1 to %d; their limits are %s".formatted(count, warmUp.steps()));
          }
          return state
              .setStep(step.orElse(count + 1) - 1)
              .setDay(Math.max(state.getDay(), today()))
              .setDecision("set")
              .setUnused(false)
              .setReason("set by " + why);
        });
  }

  private void change(
      String source,
      String receiver,
      BiFunction<StoredWarmUp.Builder, WarmUp, StoredWarmUp.Builder> edit)
      throws QueueException {
    ClusterDocumentSettings settings = settings();
    WarmUp warmUp =
        settings
            .warmUp(source)
            .orElseThrow(() -> new NoSuchElementException("source " + source + " has no warm-up"));
    Set<String> known = settings.warmUpReceivers();
    if (!receiver.isEmpty() && !known.contains(receiver)) {
      throw new NoSuchElementException(
          "unknown receiver " + receiver + "; use one of " + String.join(", ", known));
    }
    List<String> receivers = receiver.isEmpty() ? List.copyOf(known) : List.of(receiver);
    for (List<String> part : Lists.partition(receivers, WarmUpResults.WRITTEN_MAX)) {
      entries.commit(() ->
          part.stream().map(name -> edited(new WarmUpKey(source, name), warmUp, edit)).toList());
    }
  }

  private EntryChange edited(
      WarmUpKey key,
      WarmUp warmUp,
      BiFunction<StoredWarmUp.Builder, WarmUp, StoredWarmUp.Builder> edit) {
    long today = today();
    long revision = entries.revision(NAMESPACE, key.counter());
    StoredWarmUp state = steps.get().state(key, warmUp, today);
    if (!warmUp.automatic() && state.getDay() < today) {
      state = after(state, warmUp, today - 1, StoredWarmUpDay.getDefaultInstance());
    }
    CommittedChanges.imply(NAMESPACE, key.counter(), state);
    return NAMESPACE.put(key.counter(), edit.apply(state.toBuilder(), warmUp).build(), revision);
  }

  /**
   * Returns the warm-ups at the small receivers, and at each large one that has got mail or was
   * changed by an operator. Reads the database.
   */
  public List<WarmUpStatus> list() {
    ClusterDocumentSettings settings = settings();
    Map<String, WarmUp> warmUps = settings.warmUps();
    Set<String> receivers = settings.warmUpReceivers();
    Set<WarmUpKey> keys = keys(steps.get(), warmUps);
    entries
        .all(WarmUpResults.NAMESPACE, "")
        .forEach(row -> WarmUpResults.warmUpOf(row.key()).ifPresent(keys::add));
    return keys.stream()
        .filter(key -> receivers.contains(key.receiver()))
        .sorted(Comparator.comparing(WarmUpKey::source).thenComparing(WarmUpKey::receiver))
        .flatMap(key ->
            Optional.ofNullable(warmUps.get(key.source())).stream()
                .map(warmUp -> withSent(key, status(key, warmUp))))
        .toList();
  }

  private WarmUpStatus withSent(WarmUpKey key, WarmUpStatus status) {
    return entries
        .value(WarmUpResults.NAMESPACE, WarmUpResults.key(today(), key))
        .map(results -> status.toBuilder().setSent(results.getTotal().getSent()).build())
        .orElse(status);
  }

  /**
   * Returns whether a source has a daily limit at a site, while another source of the zone has no
   * limit there. Does not block.
   *
   * @param site MX host, or {@code *.} and a domain
   */
  public boolean hasEstablishedAlternative(String source, String zone, String site) {
    ClusterDocumentSettings settings = settings();
    ZoneConfig config = settings.zones().get(zone);
    if (config == null) {
      return false;
    }
    String receiver = settings.warmUpReceiver(zone, site);
    List<PoolSource> pool = config.pool().sources();
    return pool.stream().anyMatch(one -> one.id().equals(source) && isLimited(one, receiver))
        && pool.stream().anyMatch(one -> !isLimited(one, receiver));
  }

  /** Returns the time until the next daily decision, rounded up to whole hours. */
  public Duration restOfDay() {
    long millis = CountStore.DAY_MILLIS - clock.millis() % CountStore.DAY_MILLIS;
    return Duration.ofHours(Math.ceilDiv(millis, Duration.ofHours(1).toMillis()));
  }

  private boolean isLimited(PoolSource source, String receiver) {
    WarmUpKey key = new WarmUpKey(source.id(), receiver);
    return source
        .warmUp()
        .filter(one -> steps.get().limit(key, one, today()).isPresent())
        .isPresent();
  }

  /** Returns a warm-up without its sent mail; empty if the source has none. Does not block. */
  public Optional<WarmUpStatus> status(WarmUpKey key) {
    return settings().warmUp(key.source()).map(warmUp -> status(key, warmUp));
  }

  private WarmUpStatus status(WarmUpKey key, WarmUp warmUp) {
    long today = today();
    WarmUpSteps known = steps.get();
    StoredWarmUp state = known.state(key, warmUp, today);
    int count = warmUp.steps().size();
    int step = WarmUpSteps.step(state, warmUp, Math.max(today, state.getFirstDay()));
    WarmUpStatus.Builder status =
        WarmUpStatus.newBuilder()
            .setSource(key.source())
            .setReceiver(key.receiver())
            .setAutomatic(warmUp.automatic())
            .setStep(Math.min(step + 1, count))
            .setSteps(count)
            .setLimit(known.limit(key, warmUp, today).orElse(0))
            .setDay(LocalDate.ofEpochDay(state.getDay()).toString())
            .setDecision(state.getDecision())
            .setReason(reason(state));
    boolean scheduled = warmUp.startsAfter(today);
    if (step == count && !scheduled) {
      return status.setState("complete").build();
    }
    if (state.getHeld()) {
      return status
          .setState("held")
          .setReason("held by " + state.getHeldReason() + "; " + status.getReason())
          .build();
    }
    if (scheduled) {
      status.setReason("it starts on " + state.getStart());
    }
    if (!state.getUnused() && step < count) {
      long last = Math.max(today, state.getFirstDay()) + count - step - 1;
      status.setExpectedEnd(LocalDate.ofEpochDay(last).toString());
    }
    return status.setState(scheduled ? "scheduled" : "warming").build();
  }

  private static String reason(StoredWarmUp state) {
    if (!state.getReason().isEmpty()) {
      return state.getReason();
    }
    return state.getAutomatic() ? "no day has ended yet" : "fixed schedule";
  }
}
