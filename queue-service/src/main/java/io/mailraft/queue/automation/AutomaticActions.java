package io.mailraft.queue.automation;

import io.mailraft.api.actions.RefusalCount;
import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.AutomaticActionState;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.KeyValueStore.Updated;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.memory.HeapShare;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Automatic actions for receivers that refuse mail, and for outages
 * (docs/reference/automatic-actions.md). They are replicated, apply to every node, and last until
 * their time is over, their outage ends, or an operator ends them (I10). Thread-safe.
 *
 * <p>Each node reports the refusals that it gets to the leader of the control group. The leader
 * starts, changes and ends actions on one thread of its own. During a leader change, two nodes can
 * do so for a moment. Each change therefore depends on the revision of the action.
 */
public final class AutomaticActions implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AutomaticActions.class);

  /** Maximum number of actions in force. */
  static final int ACTIONS_MAX = 5000;

  /**
   * Maximum number of them for the senders of one tenant, so that it cannot displace those of
   * others.
   */
  private static final int TENANT_ACTIONS_MAX = 100;

  /** Size of the reports that wait for the thread from which further ones are dropped. */
  private static final int WAITING_BYTES_MAX = 1 << 20;

  private static final int REPLY_CHARS_MAX = 500;
  private static final String AUTHOR = "mailraft";

  private final ControlStateMachine stateMachine;
  private final Supplier<Optional<NodeAssignment>> assignment;
  private final HealthReports health;
  private final KeyValueStore entries;
  private final Suspensions suspensions;
  private final Events events;
  private final InstantSource clock;
  private final RefusalReporter reporter = new RefusalReporter();
  private final RefusalWindows windows = new RefusalWindows(HeapShare.heapBytes());
  private final OutageTimers outages = new OutageTimers();
  private final AtomicInteger waitingBytes = new AtomicInteger();
  private final AtomicBoolean tidying = new AtomicBoolean();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("automatic-actions").factory());

  /** Receiver of cluster events. */
  @FunctionalInterface
  public interface Events {
    /** Adds an event to the event stream. Blocks until the event is committed. */
    void add(AddClusterEvent event) throws QueueException;
  }

  public AutomaticActions(
      ControlStateMachine stateMachine,
      Supplier<Optional<NodeAssignment>> assignment,
      HealthReports health,
      KeyValueStore entries,
      Suspensions suspensions,
      Events events,
      InstantSource clock) {
    this.stateMachine = stateMachine;
    this.assignment = assignment;
    this.health = health;
    this.entries = entries;
    this.suspensions = suspensions;
    this.events = events;
    this.clock = clock;
  }

  /** Returns the actions that are in force, as applied by this node. */
  public List<ReceiverAction> active() {
    return stateMachine.current().actions().active().all();
  }

  /**
   * Traffic of this node to a receiver.
   *
   * @param sent sends per minute
   * @param accepted sends per minute that the receiver did not refuse
   */
  public record Traffic(int sent, int accepted) {}

  /**
   * Recipient domain that has refused mail after RCPT or the content.
   *
   * @param traffic traffic of this node to the domain
   */
  public record RefusingDomain(String name, Traffic traffic) {}

  /**
   * Counts a refusal for a rule. Does not block.
   *
   * @param zone zone of the refused mail
   * @param site MX host, or {@code *.} and a domain
   * @param source local address
   * @param mailbox refused recipient; empty if the refusal concerns the connection
   * @param named sender that the refusal names. Actions other than an alert then concern only this
   *     sender
   * @param domain recipient domain that actions other than an alert concern, until other domains
   *     confirm the refusal; empty if it concerns the site
   */
  public void onRefusal(
      AutomationRule rule,
      String zone,
      String site,
      String source,
      String reply,
      Optional<String> mailbox,
      Optional<Sender> named,
      Optional<RefusingDomain> domain,
      Traffic traffic) {
    String sender = named.filter(_ -> rule.action() != Action.ALERT).map(Sender::text).orElse("");
    boolean unknownSender = named.isPresent() && sender.isEmpty() && rule.action() != Action.ALERT;
    if (rule.action() == Action.NOTHING || unknownSender) {
      return;
    }
    // Another source would not help a sender, so its mail waits instead.
    Action action =
        rule.action() == Action.PAUSE_SOURCE && !sender.isEmpty() ? Action.SUSPEND : rule.action();
    boolean ofSource = action == Action.PAUSE_SOURCE;
    // Repeated refusals of one recipient must not change the delivery of other mail.
    // For a rule with one refusal, the node has counted the mailboxes, except those of a sender.
    boolean countsMailboxes =
        action != Action.ALERT && (rule.times() > 1 || (!sender.isEmpty() && domain.isPresent()));
    List<Long> mailboxes =
        mailbox.filter(_ -> countsMailboxes).stream().map(AutomaticActions::hash).toList();
    RefusalCount.Builder count =
        RefusalCount.newBuilder()
            .setRule(AutomaticActionState.stored(rule).toBuilder().setAction(action.id()))
            .setSender(sender)
            .setZone(ofSource || action == Action.SUSPEND ? "" : zone)
            .setSite(site)
            .setSource(ofSource ? source : "")
            .setRefusals(1 - mailboxes.size())
            .addAllMailboxes(mailboxes)
            .setReply(shortened(reply))
            .setSentPerMinute(traffic.sent())
            .setAcceptedPerMinute(traffic.accepted());
    if (domain.isPresent() && action != Action.ALERT) {
      count
          .setDomain(domain.get().name())
          .setDomainSentPerMinute(domain.get().traffic().sent())
          .setDomainAcceptedPerMinute(domain.get().traffic().accepted());
    }
    reporter.add(count.build());
  }

  /**
   * Ends a pause, because its site has accepted a message from its source. Does not block.
   *
   * @param source source of the pause, by its name in the cluster
   */
  public void onTestPassed(ReceiverAction pause, String source) {
    reporter.add(
        RefusalCount.newBuilder()
            .setRule(AutomaticActionState.stored(pause.rule()))
            .setSite(pause.site())
            .setSource(source)
            .setDomain(pause.domain().orElse(""))
            .setTestPassed(true)
            .build());
  }

  /**
   * Counts an attempt for a rule about an unreachable receiver. Does not block.
   *
   * @param site MX host, or {@code *.} and a domain
   * @param failure why no host was reached; empty if one was
   */
  public void onAttempt(AutomationRule rule, String zone, String site, Optional<String> failure) {
    reporter.add(
        RefusalCount.newBuilder()
            .setRule(AutomaticActionState.stored(rule))
            .setZone(zone)
            .setSite(site)
            .setReached(failure.isEmpty())
            .setRefusals(failure.isEmpty() ? 0 : 1)
            .setReply(shortened(failure.orElse("")))
            .build());
  }

  private static String shortened(String reply) {
    return reply.substring(0, Math.min(REPLY_CHARS_MAX, reply.length()));
  }

  /** Returns a hash that is equal on all nodes. A collision only leaves out one refusal. */
  private static long hash(String mailbox) {
    return UUID.nameUUIDFromBytes(mailbox.getBytes(StandardCharsets.UTF_8))
        .getLeastSignificantBits();
  }

  public RefusalReporter reporter() {
    return reporter;
  }

  /** Handles the report of a node. Has no effect if this node does not lead the control group. */
  public void onReport(RefusalReport report) {
    if (entries.leading() && waitingBytes.get() < WAITING_BYTES_MAX) {
      waitingBytes.addAndGet(report.getSerializedSize());
      run(() -> {
        waitingBytes.addAndGet(-report.getSerializedSize());
        for (RefusalCount count : report.getCountsList()) {
          if (count.getTestPassed()) {
            endPause(count);
          } else if (count.getRule().getOutage().isEmpty()) {
            countRefusals(report.getNode(), count);
          } else {
            countAttempts(count);
          }
        }
      });
    }
  }

  private void countRefusals(int node, RefusalCount count) throws QueueException {
    Optional<RefusalWindows.Reached> reached = windows.add(node, count, System.nanoTime());
    if (reached.isPresent()) {
      start(reached.get().count());
    }
  }

  private void endPause(RefusalCount count) throws QueueException {
    if (inForce(count).isPresent()) {
      long now = clock.millis();
      var _ =
          change(key(count), current -> current.map(one -> ActionTransitions.passedTest(one, now)));
    }
  }

  /** Follows whether a receiver can be reached. Further failures extend its action. */
  private void countAttempts(RefusalCount count) throws QueueException {
    if (count.getReached()) {
      outages.remove(count);
      if (inForce(count).isPresent()) {
        endAction(key(count), "the receiver was reached");
      }
    }
    if (count.getRefusals() > 0) {
      Optional<StoredAction> action = inForce(count);
      if (action.isEmpty()) {
        outages.onUnreachable(count, System.nanoTime());
      } else if (ActionTransitions.isTimeOver(
          action.get(), clock.millis() + count.getRule().getDurationMillis() / 2)) {
        start(count);
      }
    }
  }

  private Optional<StoredAction> inForce(RefusalCount count) {
    return Optional.ofNullable(stateMachine.current().actions().all().get(key(count)))
        .filter(action -> action.getEndedBy().isEmpty());
  }

  /** An outage sorts after {@code change_zone}, so an action because of refusals comes first. */
  private static String key(RefusalCount count) {
    String outage = count.getRule().getOutage();
    String kind = outage.isEmpty() ? count.getRule().getAction() : outage;
    String key = String.join("/", count.getSite(), kind, count.getZone(), count.getSource());
    // A hash, because names of accounts and domains are too long for a key.
    String scope =
        count.getSender() + (count.getDomain().isEmpty() ? "" : " to " + count.getDomain());
    return scope.isEmpty() ? key : key + "/" + Long.toHexString(hash(scope));
  }

  /** Starts the actions for outages that have lasted long enough, and ends needless ones. */
  private void reviewOutages(NodeAssignment current) throws QueueException {
    Set<RefusalCount> unserved =
        OutageTimers.unservedZones(current, zone -> isServed(current, zone));
    outages.setUnserved(unserved, System.nanoTime());
    for (ReceiverAction action : active()) {
      Optional<String> end = reasonToEnd(action, current, unserved);
      if (end.isPresent()) {
        endAction(action.key(), end.get());
      }
    }
    for (RefusalCount outage : outages.due(System.nanoTime())) {
      // Mail moves only to a zone with a node, so unserved zones never pass it to each other.
      if (inForce(outage).isEmpty() && isServed(current, outage.getRule().getZone())) {
        start(outage);
      }
      outages.remove(outage);
    }
  }

  /** Returns whether a zone has a node, and a source that no failed proxy keeps from sending. */
  private boolean isServed(NodeAssignment current, String zone) {
    List<String> nodes =
        current.assignments().zones().getOrDefault(zone, List.of()).stream()
            .filter(share -> share.connections() > 0)
            .map(Assignments.Share::node)
            .toList();
    return !nodes.isEmpty() && !health.haveNoSource(nodes, zone);
  }

  private Optional<String> reasonToEnd(
      ReceiverAction action, NodeAssignment current, Set<RefusalCount> unserved) {
    if (!(action.rule().when() instanceof Outage outage)) {
      return Optional.empty();
    }
    String next = action.rule().zone().orElseThrow();
    if (!isServed(current, next)) {
      return Optional.of("no node serves zone " + next);
    }
    if (outage == Outage.UNREACHABLE
        || unserved.contains(OutageTimers.outage(action.zone(), action.rule()))) {
      return Optional.empty();
    }
    return Optional.of(
        isServed(current, action.zone())
            ? "a node serves the zone"
            : "an operator has suspended the zone or its sources, or changed the rule");
  }

  /** Task of the thread. */
  @FunctionalInterface
  private interface Task {
    void run() throws QueueException;
  }

  private void run(Task task) {
    try {
      thread.execute(() -> {
        try {
          task.run();
        } catch (QueueException | RuntimeException e) {
          LOG.warn("automatic actions not changed error=\"{}\"", e.getMessage());
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.trace("stopping", e);
    }
  }

  private void start(RefusalCount count) throws QueueException {
    Optional<AutomationRule> rule = AutomaticActionState.rule(count.getRule());
    if (rule.isEmpty()) {
      return; // From a newer version.
    }
    if (rule.get().action() == Action.SUSPEND && count.getSender().isEmpty()) {
      suspend(count, rule.get());
      return;
    }
    String key = key(count);
    Map<String, StoredAction> all = stateMachine.current().actions().all();
    if (!all.containsKey(key) && hasMostActions(count.getSender(), all.values())) {
      LOG.warn(
          "automatic action not started: its sender has {} already key={}",
          TENANT_ACTIONS_MAX,
          key);
      return;
    }
    if (!all.containsKey(key) && all.size() >= ACTIONS_MAX) {
      Optional<String> displaced = ActionDisplacement.of(all, count.getSite());
      if (displaced.isEmpty()) {
        LOG.warn("automatic action not started: limit of {} reached key={}", ACTIONS_MAX, key);
        return;
      }
      endAction(displaced.get(), "limit of " + ACTIONS_MAX + " automatic actions reached");
      report(displaced.get());
    }
    long now = clock.millis();
    Updated<StoredAction> changed =
        change(key, current -> Optional.of(ActionTransitions.started(current, count, now)));
    changed.after().ifPresent(after -> onStarted(key, changed.before(), after));
    report(key);
  }

  private static boolean hasMostActions(String sender, Collection<StoredAction> all) {
    String tenant = Sender.parse(sender).tenant();
    return !sender.isEmpty()
        && all.stream()
                .filter(action -> Sender.parse(action.getSender()).tenant().equals(tenant))
                .count()
            >= TENANT_ACTIONS_MAX;
  }

  private static void onStarted(String key, Optional<StoredAction> before, StoredAction after) {
    if (!before.equals(Optional.of(after))) {
      LOG.warn(
          "automatic action key={} category={} rate={} reply=\"{}\"",
          key,
          after.getRule().getOutage().isEmpty()
              ? after.getRule().getCategory()
              : after.getRule().getOutage(),
          after.getRatePerMinute() == 0 ? "-" : after.getRatePerMinute() + "/minute",
          after.getReply());
    }
  }

  private void suspend(RefusalCount count, AutomationRule rule) throws QueueException {
    String reason = ActionTransitions.reason(count.getRule(), count.getDomain(), count.getReply());
    long until = clock.millis() + rule.duration().orElseThrow().toMillis();
    SuspensionTarget target =
        count.getDomain().isEmpty()
            ? new SuspensionTarget(Kind.RECEIVER, SitePattern.withoutPort(count.getSite()))
            : new SuspensionTarget(Kind.DOMAIN, count.getDomain());
    if (suspensions.find(target).isEmpty() && suspensions.suspend(target, AUTHOR, reason, until)) {
      LOG.warn("suspended target=\"{}\" author={} reason=\"{}\"", target, AUTHOR, reason);
      events.add(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.ACTION_STARTED)
              .setAction(rule.action().id())
              .setReceiver(count.getSite())
              .setCategory(count.getRule().getCategory())
              .setText(reason)
              .setUntilMillis(until)
              .build());
    }
  }

  /**
   * Ends all actions that match.
   *
   * @param author who ends them, and why
   * @return the actions that were in force
   */
  public List<ReceiverAction> end(Predicate<ReceiverAction> filter, String author)
      throws QueueException {
    List<ReceiverAction> ended = new ArrayList<>();
    for (ReceiverAction action : active()) {
      if (filter.test(action)) {
        endAction(action.key(), author);
        ended.add(action);
      }
    }
    return ended;
  }

  private void endAction(String key, String author) throws QueueException {
    var _ =
        change(
            key,
            current ->
                current.map(action ->
                    action.getEndedBy().isEmpty()
                        ? action.toBuilder().setEndedBy(author).build()
                        : action));
  }

  private Updated<StoredAction> change(String key, UnaryOperator<Optional<StoredAction>> change)
      throws QueueException {
    return entries.update(AutomaticActionState.NAMESPACE, key, change::apply);
  }

  /**
   * Starts {@link #tidy} if this node leads the control group. Called periodically; does not block.
   */
  public void tidyIfLeading() {
    if (!entries.leading()) {
      run(windows::clear);
      run(outages::clear);
      return;
    }
    if (tidying.compareAndSet(false, true)) {
      run(() -> {
        try {
          tidy();
        } finally {
          tidying.set(false);
        }
      });
    }
  }

  private static boolean due(StoredAction action, long nowMillis) {
    return !action.getEndedBy().isEmpty()
        || !action.getReported()
        || ActionTransitions.isTimeOver(action, nowMillis);
  }

  /**
   * Reviews outages, ends actions whose time is over, raises reduced rates, and adds missing
   * events.
   */
  private void tidy() throws QueueException {
    Optional<NodeAssignment> present = assignment.get();
    if (present.isPresent()) {
      reviewOutages(present.get());
    }
    long now = clock.millis();
    ClusterState state = stateMachine.current();
    for (Map.Entry<String, StoredAction> entry : state.actions().all().entrySet()) {
      if (due(entry.getValue(), now)) {
        var _ =
            change(
                entry.getKey(),
                current -> current.map(action -> ActionTransitions.next(action, now)));
        report(entry.getKey());
      }
    }
  }

  /**
   * Adds the event for the start or end of an action, and forgets an ended action. If this node
   * fails in between, the next leader repeats the event.
   */
  private void report(String key) throws QueueException {
    Optional<StoredAction> found = entries.value(AutomaticActionState.NAMESPACE, key);
    if (found.isEmpty()) {
      return;
    }
    StoredAction action = found.get();
    boolean ended = !action.getEndedBy().isEmpty();
    boolean alert = action.getRule().getAction().equals(Action.ALERT.id());
    if (!action.getReported()) {
      events.add(ActionTransitions.event(action, ClusterEventKind.ACTION_STARTED));
    }
    if (ended && !alert) {
      events.add(ActionTransitions.event(action, ClusterEventKind.ACTION_ENDED));
    }
    if (ended) {
      LOG.info("automatic action ended key={} reason=\"{}\"", key, action.getEndedBy());
      var _ = change(key, current -> current.filter(other -> other.getEndedBy().isEmpty()));
    } else if (!action.getReported()) {
      var _ =
          change(key, current -> current.map(same -> same.toBuilder().setReported(true).build()));
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
