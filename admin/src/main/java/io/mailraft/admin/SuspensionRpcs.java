package io.mailraft.admin;

import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.ResumeResponse;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.Rate;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.AutomaticActions;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.statistics.SenderActions;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls of the admin API that suspend and resume delivery. Errors are gRPC statuses. */
final class SuspensionRpcs {
  private static final Logger LOG = LoggerFactory.getLogger(SuspensionRpcs.class);

  /** Longest time of a suspension that ends by itself. */
  private static final Duration DURATION_MAX = Duration.ofDays(365);

  private final Suspensions suspensions;
  private final AutomaticActions actions;
  private final SenderActions senderActions;
  private final SuspensionTargets targets;
  private final SelectionOperations selectionOperations;
  private final InstantSource clock;

  SuspensionRpcs(
      Suspensions suspensions,
      AutomaticActions actions,
      SenderActions senderActions,
      SuspensionTargets targets,
      SelectionOperations selectionOperations,
      InstantSource clock) {
    this.suspensions = suspensions;
    this.actions = actions;
    this.senderActions = senderActions;
    this.targets = targets;
    this.selectionOperations = selectionOperations;
    this.clock = clock;
  }

  SuspendResponse suspend(SuspendRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    SuspensionTarget target = targets.read(request.getTarget());
    Optional<Suspension> previous = suspensions.find(target);
    if (previous.isEmpty()) {
      targets.checkExists(target);
    }
    boolean changed =
        suspensions.suspend(
            target,
            request.getAuthor(),
            request.getReason(),
            untilMillis(request.getDurationMillis()));
    SuspendResponse.Builder answer = SuspendResponse.newBuilder();
    Optional<Suspension> current = suspensions.find(target);
    if (current.isPresent()) {
      answer.setSuspension(message(target, current.get()));
      // If the first response was lost, a retry finds the suspension that it created itself.
      changed |= previous.isEmpty() && isBy(current.get(), request);
    }
    if (changed) {
      LOG.info(
          "suspended target=\"{}\" author=\"{}\" reason=\"{}\"",
          target,
          request.getAuthor(),
          request.getReason());
    }
    return answer.setChanged(changed).addAllWarnings(targets.warnings(target)).build();
  }

  private long untilMillis(long durationMillis) {
    if (Long.compareUnsigned(durationMillis, DURATION_MAX.toMillis()) > 0) {
      throw new IllegalArgumentException(
          "duration: %s ms; expected at most %s"
              .formatted(Long.toUnsignedString(durationMillis), Durations.format(DURATION_MAX)));
    }
    return durationMillis == 0 ? 0 : clock.millis() + durationMillis;
  }

  private static boolean isBy(Suspension current, SuspendRequest request) {
    return current.author().equals(request.getAuthor())
        && current.reason().equals(request.getReason());
  }

  ResumeResponse resume(ResumeRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    SuspensionTarget target = targets.read(request.getTarget());
    Optional<Suspension> previous = suspensions.find(target);
    // Automatic actions also concern addresses that are in no pool.
    if (previous.isEmpty() && actions.active().stream().noneMatch(concerns(target))) {
      targets.checkExists(target);
    }
    String why = "ended by " + request.getAuthor() + ": " + request.getReason();
    // First, so that the action does not suspend the account again.
    List<AutomaticAction> ended = new ArrayList<>();
    if (target.kind() == SuspensionTarget.Kind.ACCOUNT) {
      senderActions.end(target.name(), why).forEach(action -> ended.add(message(action)));
    }
    boolean changed = suspensions.resume(target) || previous.isPresent();
    if (changed) {
      LOG.info(
          "resumed target=\"{}\" author=\"{}\" reason=\"{}\"",
          target,
          request.getAuthor(),
          request.getReason());
    }
    actions.end(concerns(target), why).forEach(action -> ended.add(message(action)));
    if (changed || !ended.isEmpty()) {
      selectionOperations.retryResumed(target, request.getAuthor(), request.getReason());
    }
    ResumeResponse.Builder answer =
        ResumeResponse.newBuilder().setChanged(changed || !ended.isEmpty());
    previous.ifPresent(suspension -> answer.setSuspension(message(target, suspension)));
    return answer.addAllEnded(ended).build();
  }

  /** Returns which automatic actions end if the target is resumed. */
  private static Predicate<ReceiverAction> concerns(SuspensionTarget target) {
    return switch (target.kind()) {
      case SITE -> action -> SitePattern.withoutPort(action.site()).equals(target.name());
      case SOURCE -> action -> action.source().equals(target.name());
      case ZONE, DOMAIN, ACCOUNT -> _ -> false;
    };
  }

  /** Converts an automatic action to its message of the API. */
  static AutomaticAction message(ReceiverAction action) {
    return AutomaticAction.newBuilder()
        .setAction(action.rule().action().id())
        .setZone(action.zone())
        .setSite(action.site())
        .setSource(action.source())
        .setSender(action.sender().map(Sender::describe).orElse(""))
        .setCategory(action.rule().when().id())
        .setReply(action.reply())
        .setRate(action.rate().map(Rate::toString).orElse(""))
        .setNextZone(action.rule().zone().orElse(""))
        .setSinceMillis(action.sinceMillis())
        .setUntilMillis(action.untilMillis())
        .build();
  }

  /** Converts an automatic action for an account to its message of the API. */
  static AutomaticAction message(StoredSenderAction action) {
    return AutomaticAction.newBuilder()
        .setAction(action.getAction())
        .setAccount(AccountIds.name(action.getAccount()))
        .setCategory(action.getTrigger())
        .setReply(action.getReason())
        .setNextZone(action.getZone())
        .setSinceMillis(action.getSinceMillis())
        .setUntilMillis(action.getUntilMillis())
        .build();
  }

  /** Converts a suspension to its message of the API. */
  static io.mailraft.api.admin.Suspension message(SuspensionTarget target, Suspension suspension) {
    return io.mailraft.api.admin.Suspension.newBuilder()
        .setAuthor(suspension.author())
        .setReason(suspension.reason())
        .setSinceMillis(suspension.stampMillis())
        .setUntilMillis(suspension.untilMillis())
        .setKind(target.kind().text())
        .setName(target.name())
        .build();
  }
}
