package io.mailraft.admin;

import io.mailraft.admin.call.ActionMessages;
import io.mailraft.api.admin.ActionSelection;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.DismissAlertsRequest;
import io.mailraft.api.admin.DismissAlertsResponse;
import io.mailraft.api.admin.EndActionsRequest;
import io.mailraft.api.admin.EndActionsResponse;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.ResumeResponse;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.SuspendResponse;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.KnownNames;
import io.mailraft.queue.automation.AutomaticActions;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls of the admin API that suspend and resume delivery, and that end automatic actions. Errors
 * are gRPC statuses.
 */
record SuspensionRpcs(
    Suspensions suspensions,
    AutomaticActions actions,
    SenderActions senderActions,
    SuspensionTargets targets,
    Supplier<KnownNames> names,
    SelectionOperations selectionOperations,
    InstantSource clock) {
  private static final Logger LOG = LoggerFactory.getLogger(SuspensionRpcs.class);

  /** Longest time of a suspension that ends by itself. */
  private static final Duration DURATION_MAX = Duration.ofDays(365);

  SuspendResponse suspend(SuspendRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    SuspensionTarget target = targets.read(request.getTarget());
    Optional<Suspension> previous = suspensions.find(target);
    if (previous.isEmpty()) {
      targets.checkExists(target);
      checkAccount(request.getTarget().getAccount());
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
    Predicate<AutomaticAction> concerned = concerns(target);
    if (previous.isEmpty()) {
      checkExists(target, request.getTarget().getAccount());
    }
    // First, so that the action does not suspend the account again.
    boolean changed =
        !end(concerned.and(SuspensionRpcs::isSuspension), request.getAuthor(), request.getReason())
            .isEmpty();
    changed |= suspensions.resume(target) || previous.isPresent();
    if (changed) {
      LOG.info(
          "resumed target=\"{}\" author=\"{}\" reason=\"{}\"",
          target,
          request.getAuthor(),
          request.getReason());
      selectionOperations.retryResumed(target, request.getAuthor(), request.getReason());
    }
    ResumeResponse.Builder answer = ResumeResponse.newBuilder().setChanged(changed);
    previous.ifPresent(suspension -> answer.setSuspension(message(target, suspension)));
    return answer
        .addAllRemaining(active().filter(concerned.and(SuspensionRpcs::isRestriction)).toList())
        .build();
  }

  DismissAlertsResponse dismissAlerts(DismissAlertsRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    Predicate<AutomaticAction> alerts = filter(request.getSelection()).and(SuspensionRpcs::isAlert);
    return DismissAlertsResponse.newBuilder()
        .addAllDismissed(end(alerts, request.getAuthor(), request.getReason()))
        .build();
  }

  EndActionsResponse endActions(EndActionsRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    List<AutomaticAction> ended =
        end(
            filter(request.getSelection()).and(SuspensionRpcs::isRestriction),
            request.getAuthor(),
            request.getReason());
    if (!ended.isEmpty()) {
      selectionOperations.retryResumed(
          targets.read(request.getSelection()).getFirst(),
          request.getAuthor(),
          request.getReason());
    }
    return EndActionsResponse.newBuilder().addAllEnded(ended).build();
  }

  private static boolean isAlert(AutomaticAction action) {
    return action.getAction().equals(SenderRule.Action.ALERT.id());
  }

  private static boolean isSuspension(AutomaticAction action) {
    return !action.getAccount().isEmpty()
        && action.getAction().equals(SenderRule.Action.SUSPEND.id());
  }

  private static boolean isRestriction(AutomaticAction action) {
    return !isAlert(action) && !isSuspension(action);
  }

  private Stream<AutomaticAction> active() {
    return Stream.concat(
        actions.active().stream().map(ActionMessages::of),
        senderActions.active().stream().map(ActionMessages::of));
  }

  private List<AutomaticAction> end(Predicate<AutomaticAction> filter, String author, String reason)
      throws QueueException {
    String why = "ended by " + author + ": " + reason;
    return Stream.concat(
            actions.end(action -> filter.test(ActionMessages.of(action)), why).stream()
                .map(ActionMessages::of),
            senderActions.end(action -> filter.test(ActionMessages.of(action)), why).stream()
                .map(ActionMessages::of))
        .toList();
  }

  private Predicate<AutomaticAction> filter(ActionSelection selection) {
    Predicate<AutomaticAction> filter =
        action -> selection.getId().isEmpty() || selection.getId().equals(action.getId());
    for (SuspensionTarget target : targets.read(selection)) {
      checkExists(target, selection.getAccount());
      filter = filter.and(concerns(target));
    }
    return filter;
  }

  /**
   * Automatic actions also concern addresses that are in no pool, and removed accounts.
   *
   * @param account name as in the request; empty for other targets
   */
  private void checkExists(SuspensionTarget target, String account) {
    if (active().noneMatch(concerns(target))) {
      targets.checkExists(target);
      checkAccount(account);
    }
  }

  private void checkAccount(String name) {
    if (!AccountIds.isMarked(name)) {
      names.get().checkAccount(name);
    }
  }

  private static Predicate<AutomaticAction> concerns(SuspensionTarget target) {
    return switch (target.kind()) {
      case RECEIVER ->
          action -> SitePattern.withoutPort(action.getReceiver()).equals(target.name());
      case SOURCE -> action -> action.getSource().equals(target.name());
      case ACCOUNT -> action -> action.getAccount().equals(target.name());
      case ZONE, DOMAIN -> _ -> false;
    };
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
