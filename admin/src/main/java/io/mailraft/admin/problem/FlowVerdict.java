package io.mailraft.admin.problem;

import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.api.admin.MailFlow;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decides whether mail flows, for {@code status} and the console. Thread-safe. */
final class FlowVerdict {
  /** Time for which a delivery shows that mail flows, if no mail is kept back. */
  private static final Duration QUIET = Duration.ofMinutes(5);

  /** Time for which a delivery shows that mail flows, if mail is due or a problem defers it. */
  private static final Duration BUSY = Duration.ofMinutes(1);

  private static final Duration REASON_TIMEOUT = Duration.ofMillis(500);

  /** Kinds of problems that delay mail without counting it. */
  private static final Set<Kind> UNCOUNTED =
      Set.of(Kind.SOURCE_BLOCKED, Kind.WARM_UP, Kind.SHARD_OUT);

  /** Phases in which a delivery waits for the end of an obstacle, and not for its turn. */
  private static final Set<String> OBSTACLES =
      Set.of(
          "suspended",
          "zone unserved",
          "zone unknown",
          "proxy failed",
          "throttled",
          "backing off",
          "source blocklisted",
          "no leader");

  private final QueueAdministration queue;
  private final WaitingReasons reasons;
  private final InstantSource clock;

  /**
   * @param clock wall clock, because deliveries and suspensions have times of the log
   */
  FlowVerdict(QueueAdministration queue, WaitingReasons reasons, InstantSource clock) {
    this.queue = queue;
    this.reasons = reasons;
    this.clock = clock;
  }

  /**
   * Returns whether mail flows, and why not.
   *
   * @param problems the most harmful first
   */
  MailFlow of(List<Problem> problems, Optional<QueueTally> tally) {
    Set<String> openZones = openZones();
    List<Problem> stops = problems.stream().filter(each -> stopsAll(each, openZones)).toList();
    if (stops.size() > 1 && stops.stream().allMatch(each -> each.kind() == Kind.SUSPENDED)) {
      return stopped("Delivery is suspended for all zones");
    }
    if (!stops.isEmpty()) {
      return stopped(stops.getFirst().text());
    }
    DeliveryCounts mail =
        queue.zones().values().stream().reduce(DeliveryCounts.ZERO, DeliveryCounts::plus);
    long due = mail.queued() + mail.claimed();
    Optional<Problem> delay = problems.stream().filter(each -> delays(each, mail)).findFirst();
    long deliveredMillis =
        openZones.stream().mapToLong(queue.traffic()::deliveredMillis).max().orElse(0);
    // A delivery says nothing about the time after an operator has stopped mail.
    boolean isHeld = mail.held() > 0 && lastHoldMillis(tally) > deliveredMillis;
    long fromMillis =
        due > 0 || delay.isPresent()
            ? Math.max(clock.millis() - BUSY.toMillis(), lastSuspensionMillis())
            : clock.millis() - QUIET.toMillis();
    if (deliveredMillis > fromMillis && !isHeld) {
      return flow("flowing", "Mail is flowing", "");
    }
    if (delay.isPresent()) {
      return stopped(delay.get().text());
    }
    if (due > 0) {
      return ofDueMail(tally.flatMap(this::reason));
    }
    if (isHeld) {
      return stopped("Mail is held until an operator releases it");
    }
    return mail.total() > 0
        ? flow("idle", "No mail is due", "The mail in the queue is held, or waits for a later time")
        : flow("idle", "No mail is waiting", "");
  }

  /** Returns the zones that are neither suspended nor without a node. */
  private Set<String> openZones() {
    Set<String> zones = new HashSet<>();
    queue
        .assignment()
        .ifPresent(current -> {
          zones.addAll(current.settings().zones().keySet());
          zones.removeAll(current.unservedZones());
        });
    zones.removeAll(queue.cluster().targets().active(SuspensionTarget.Kind.ZONE));
    return zones;
  }

  private static boolean stopsAll(Problem problem, Set<String> openZones) {
    return switch (problem.kind()) {
      case ELECTION -> true;
      case SUSPENDED, ZONE_UNSERVED -> openZones.isEmpty() && !problem.get(Field.ZONE).isEmpty();
      case NO_MAJORITY, SHARD_OUT, NODE_SICK, RESTORE -> problem.severity() == Severity.CRITICAL;
      default -> false;
    };
  }

  private static boolean delays(Problem problem, DeliveryCounts mail) {
    return problem.severity() != Severity.INFO
        && (problem.deliveries() > 0
            ? mail.total() > mail.held()
            : UNCOUNTED.contains(problem.kind()) && mail.queued() + mail.claimed() > 0);
  }

  private static long lastHoldMillis(Optional<QueueTally> tally) {
    return tally.map(QueueTally::lastHoldMillis).orElse(0L);
  }

  private long lastSuspensionMillis() {
    return queue.suspensions().active().values().stream()
        .mapToLong(Suspension::stampMillis)
        .max()
        .orElse(0);
  }

  private Optional<WaitReason> reason(QueueTally tally) {
    return Stream.of(State.ACTIVE, State.QUEUED)
        .flatMap(state -> tally.total("", Optional.of(state)).largestPart().stream())
        .findFirst()
        .flatMap(part -> reasons.of(part.example(), REASON_TIMEOUT).join());
  }

  private static MailFlow ofDueMail(Optional<WaitReason> reason) {
    String cause =
        reason.map(one -> one.getPhase() + ": " + one.getDetail()).orElse("no attempt has ended");
    return reason.filter(one -> OBSTACLES.contains(one.getPhase())).isPresent()
        ? stopped(cause)
        : flow("starting", "No mail is leaving yet", cause);
  }

  private static MailFlow stopped(String cause) {
    return flow("stopped", "No mail is leaving", cause);
  }

  private static MailFlow flow(String state, String text, String cause) {
    return MailFlow.newBuilder().setState(state).setText(text).setCause(cause).build();
  }
}
