package io.mailraft.queue.automation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.LoadingCache;
import com.google.protobuf.ByteString;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.feedback.SenderRule.Action;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.statistics.CountStore;
import io.mailraft.queue.statistics.SenderRates;
import io.mailraft.queue.statistics.SenderRates.Violation;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.flow.Priority;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Automatic actions for accounts whose mail harms the sources (docs/operate/harmful-senders.md).
 * They are replicated, and last until their time is over or an operator ends them (I10).
 * Thread-safe.
 *
 * <p>The control leader first stores an action, then applies it to the queued mail and reports it,
 * and then marks it as applied. After a failure in between, the next review repeats these steps.
 */
public final class SenderActions implements KeyValueTable.Listener {
  /** Interval of {@link #reviewIfLeading}. */
  public static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(SenderActions.class);
  private static final Namespace<StoredSenderAction> NAMESPACE =
      Namespace.of("sender-actions", StoredSenderAction.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Limit of the stored actions, including ended ones. */
  private static final int ACTIONS_MAX = 10_000;

  /** Limit of the actions that one review starts. The next review continues. */
  private static final int STARTS_MAX = 50;

  /** Longer than the window of any rule. */
  private static final Duration ENDED_KEPT = Duration.ofDays(8);

  private final KeyValueStore entries;
  private final CountStore store;
  private final CurrentSettings settings;
  private final Suspensions suspensions;
  private final SelectionOperations operations;
  private final AutomaticActions.Events events;
  private final InstantSource clock;
  private final LoadingCache<Long, Map<String, Long>> history;
  private final AtomicLong changes = new AtomicLong();
  private volatile AccountDirectory accounts = AccountDirectory.NONE;
  private volatile InForce inForce = new InForce(-1, Map.of());

  /**
   * Copy of the actions in force, by the id of their account.
   *
   * @param changes value of the counter of changes before they were read
   */
  private record InForce(long changes, Map<String, List<StoredSenderAction>> byAccount) {}

  /**
   * What automatic actions change of the new mail of an account.
   *
   * @param zone zone of all its deliveries; empty if routing decides
   */
  public record Restriction(boolean lowPriority, Optional<String> zone) {
    public static final Restriction NONE = new Restriction(false, Optional.empty());
  }

  public SenderActions(
      KeyValueStore entries,
      CurrentSettings settings,
      Suspensions suspensions,
      SelectionOperations operations,
      AutomaticActions.Events events,
      InstantSource clock) {
    this.entries = entries;
    this.store = new CountStore(entries);
    this.settings = settings;
    this.suspensions = suspensions;
    this.operations = operations;
    this.events = events;
    this.clock = clock;
    this.history = SenderRates.historyCache(store);
    entries.onChange(NAMESPACE, this);
  }

  /**
   * Sets the accounts. Removed ones get no action: suspensions refer to the name, so they would hit
   * a later account.
   */
  public void useAccounts(AccountDirectory directory) {
    accounts = directory;
  }

  @Override
  public void onChange(List<String> keys) {
    changes.incrementAndGet();
  }

  @Override
  public void onReplaced() {
    changes.incrementAndGet();
  }

  private Map<String, List<StoredSenderAction>> byAccount() {
    InForce known = inForce;
    long now = changes.get();
    if (known.changes() != now) {
      known =
          new InForce(
              now,
              entries
                  .all(NAMESPACE, "")
                  .map(Row::value)
                  .filter(action -> action.getEndedBy().isEmpty())
                  .collect(
                      Collectors.groupingBy(
                          StoredSenderAction::getAccount, TreeMap::new, Collectors.toList())));
      inForce = known;
    }
    return known.byAccount();
  }

  /** Returns the actions in force, as applied by this node. Reads the database after a change. */
  public List<StoredSenderAction> active() {
    return byAccount().values().stream().flatMap(List::stream).toList();
  }

  /** Returns the restriction of the account with an id. Reads the database after a change. */
  public Restriction restriction(String account) {
    List<StoredSenderAction> actions = byAccount().get(account);
    return actions == null
        ? Restriction.NONE
        : new Restriction(
            actions.stream().anyMatch(action -> is(action, Action.LOWER_PRIORITY)),
            probation(account).map(StoredSenderAction::getZone));
  }

  /** Returns the action that decides the zone of the mail of the account with an id. */
  public Optional<StoredSenderAction> probation(String account) {
    return byAccount().getOrDefault(account, List.of()).stream()
        .filter(action -> isZone(action.getZone()) && ownZone(action).isEmpty())
        .max(Comparator.comparingLong(StoredSenderAction::getSinceMillis));
  }

  /** Returns the own zone that keeps an action from changing the zone of its account. */
  private Optional<String> ownZone(StoredSenderAction action) {
    return accounts
        .ownZone()
        .apply(action.getAccount())
        .filter(_ -> is(action, Action.CHANGE_ZONE));
  }

  private static boolean is(StoredSenderAction action, Action kind) {
    return action.getAction().equals(kind.id());
  }

  private boolean isZone(String name) {
    return settings.get().filter(document -> document.zones().containsKey(name)).isPresent();
  }

  /**
   * Ends all actions that match.
   *
   * @param why who ends them, and why
   * @return the actions that were in force
   */
  public List<StoredSenderAction> end(Predicate<StoredSenderAction> filter, String why)
      throws QueueException {
    List<StoredSenderAction> ended = active().stream().filter(filter).toList();
    for (StoredSenderAction action : ended) {
      change(
          action,
          current ->
              current.getEndedBy().isEmpty()
                  ? current.toBuilder().setEndedBy(why).build()
                  : current);
    }
    return ended;
  }

  private void change(StoredSenderAction action, UnaryOperator<StoredSenderAction> change)
      throws QueueException {
    var _ = entries.update(NAMESPACE, key(action), current -> current.map(change));
  }

  /**
   * Returns the key of an action. Rules with the same trigger and effect share a key. It is a hash,
   * because the id of an account can be too long.
   */
  public static String key(StoredSenderAction action) {
    long millis = Math.max(0, action.getUntilMillis() - action.getSinceMillis());
    String name =
        String.join(
            "\n",
            action.getAccount(),
            action.getTrigger(),
            action.getAction(),
            action.getZone(),
            String.valueOf(millis));
    return UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
  }

  /** Starts, applies and ends actions. Has no effect unless this node leads the control group. */
  public void reviewIfLeading() throws QueueException {
    Optional<ClusterDocumentSettings> document = settings.get();
    if (!entries.leading() || document.isEmpty() || !accounts.isRead().getAsBoolean()) {
      return;
    }
    SenderRates rates = new SenderRates(store, history, clock.millis());
    Map<String, Row<StoredSenderAction>> stored = new HashMap<>();
    entries.all(NAMESPACE, "").forEach(row -> stored.put(row.key(), row));
    int room = Math.min(STARTS_MAX, ACTIONS_MAX - stored.size());
    for (SenderRates.Check check : SenderRates.checks(document.get().senderRules())) {
      SenderRule rule = check.rule();
      Map<String, StoredSenderAction> last = new HashMap<>();
      stored.forEach((key, row) -> {
        String account = row.value().getAccount();
        if (key.equals(key(started(rule, new Violation(account, ""))))) {
          last.put(account, row.value());
        }
      });
      for (Violation violation : rates.violations(check, last)) {
        if (!accounts.isGone(violation.account()) && room-- > 0) {
          StoredSenderAction action = started(rule, violation);
          long revision =
              Optional.ofNullable(stored.get(key(action))).map(Row::revision).orElse(0L);
          var _ = entries.write(List.of(NAMESPACE.put(key(action), action, revision)));
        }
      }
    }
    advanceAll(rates);
  }

  /**
   * An action that is refused, for example at the limit of suspensions, does not stop the others.
   */
  private void advanceAll(SenderRates rates) throws QueueException {
    Optional<QueueException> refusal = Optional.empty();
    for (Row<StoredSenderAction> row : entries.all(NAMESPACE, "").toList()) {
      try {
        advance(row, rates);
      } catch (QueueException e) {
        if (e.reason() != QueueException.Reason.INVALID) {
          throw e;
        }
        refusal = Optional.of(e);
      }
    }
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  /** Returns the action of a rule; an alert if the rule cannot move the account. */
  private StoredSenderAction started(SenderRule rule, Violation violation) {
    long now = clock.millis();
    StoredSenderAction action =
        StoredSenderAction.newBuilder()
            .setAccount(violation.account())
            .setTrigger(rule.when().id())
            .setAction(rule.action().id())
            .setZone(rule.zone().orElse(""))
            .setReason(violation.reason())
            .setSinceMillis(now)
            .setUntilMillis(rule.duration().map(duration -> now + duration.toMillis()).orElse(0L))
            .build();
    return ownZone(action)
        .map(zone ->
            action.toBuilder()
                .setAction(Action.ALERT.id())
                .clearZone()
                .setReason(violation.reason() + "; its mail stays in its own zone " + zone)
                .build())
        .orElse(action);
  }

  private void advance(Row<StoredSenderAction> row, SenderRates rates) throws QueueException {
    StoredSenderAction action = row.value();
    long now = clock.millis();
    Optional<String> end = reasonOfEnd(action, now);
    if (action.getClosedMillis() > 0) {
      if (now - action.getClosedMillis() > ENDED_KEPT.toMillis()) {
        var _ = entries.write(List.of(row.deletion()));
      }
    } else if (end.isPresent()) {
      if (returnToOwnZone(action)) {
        close(action, end.get(), rates, now);
      }
    } else if (!action.getApplied() && apply(action)) {
      LOG.warn(
          "automatic action account=\"{}\" action={} reason=\"{}\"",
          AccountIds.name(action.getAccount()),
          action.getAction(),
          action.getReason());
      events.add(
          event(action, ClusterEventKind.ACTION_STARTED, action.getReason())
              .setUntilMillis(action.getUntilMillis())
              .build());
      change(action, current -> current.toBuilder().setApplied(true).build());
    }
  }

  private Optional<String> reasonOfEnd(StoredSenderAction action, long now) {
    if (!action.getEndedBy().isEmpty()) {
      return Optional.of(action.getEndedBy());
    } else if (action.getUntilMillis() > 0 && now >= action.getUntilMillis()) {
      return Optional.of("its time is over");
    } else if (is(action, Action.CHANGE_ZONE) && !isZone(action.getZone())) {
      return Optional.of("its zone was removed");
    } else if (ownZone(action).isPresent()) {
      return Optional.of("the account has its own zone");
    }
    return Optional.of("its account was removed").filter(_ -> accounts.isGone(action.getAccount()));
  }

  private void close(StoredSenderAction action, String why, SenderRates rates, long now)
      throws QueueException {
    if (!is(action, Action.ALERT)) {
      events.add(event(action, ClusterEventKind.ACTION_ENDED, why).build());
    }
    ByteString counted =
        rates.since(action.getAccount(), now / CountStore.HOUR_MILLIS).toByteString();
    change(
        action,
        current ->
            current.toBuilder()
                .setEndedBy(why)
                .setClosedMillis(now)
                .setClosedCounts(counted)
                .build());
    LOG.info(
        "automatic action ended account=\"{}\" action={} reason=\"{}\"",
        AccountIds.name(action.getAccount()),
        action.getAction(),
        why);
  }

  /** Applies an action to the mail in the queue. Returns false if too many operations are open. */
  private boolean apply(StoredSenderAction action) throws QueueException {
    String name = AccountIds.name(action.getAccount());
    CreateOperationRequest.Builder operation = operation(action);
    if (is(action, Action.SUSPEND)) {
      var _ =
          suspensions.suspend(
              new SuspensionTarget(SuspensionTarget.Kind.ACCOUNT, name),
              Suspensions.AUTOMATIC_AUTHOR,
              action.getReason(),
              action.getUntilMillis());
      return true;
    } else if (is(action, Action.LOWER_PRIORITY)) {
      operation.setOperation("prioritize").setPriority(Priority.LOW.text());
    } else if (restriction(action.getAccount()).zone().equals(Optional.of(action.getZone()))) {
      operation.setOperation("move").setZone(action.getZone());
    } else {
      return true;
    }
    return start(operation);
  }

  /**
   * Moves the mail of an ended probation to the own zone, if the account has one. Returns false if
   * too many operations are open.
   */
  private boolean returnToOwnZone(StoredSenderAction action) throws QueueException {
    Optional<String> own = ownZone(action).filter(this::isZone);
    if (own.isEmpty()) {
      return true;
    }
    CreateOperationRequest.Builder move = operation(action).setOperation("move").setZone(own.get());
    move.getSelectionBuilder().addZones(action.getZone());
    return start(move.setReason("the account has its own zone"));
  }

  private static CreateOperationRequest.Builder operation(StoredSenderAction action) {
    return CreateOperationRequest.newBuilder()
        .setSelection(Selection.newBuilder().addAccounts(AccountIds.exact(action.getAccount())))
        .setAuthor(Suspensions.AUTOMATIC_AUTHOR)
        .setReason(action.getReason())
        .setRun(true);
  }

  private boolean start(CreateOperationRequest.Builder operation) throws QueueException {
    // The other half is for operators.
    if (operations.open() >= SelectionOperations.OPEN_MAX / 2) {
      return false;
    }
    var _ = operations.create(operation.build());
    return true;
  }

  /** Only operators can read the event, so that a thief with the password learns nothing of it. */
  private static AddClusterEvent.Builder event(
      StoredSenderAction action, ClusterEventKind kind, String text) {
    return AddClusterEvent.newBuilder()
        .setKind(kind)
        .setAction(action.getAction())
        .setAccount(AccountIds.name(action.getAccount()))
        .setZone(action.getZone())
        .setText(text);
  }
}
