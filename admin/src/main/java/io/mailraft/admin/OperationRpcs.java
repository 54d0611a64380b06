package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;

import io.grpc.Status;
import io.mailraft.admin.call.DeliveryStateNames;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.MessageOrder;
import io.mailraft.api.admin.OrderMessageRequest;
import io.mailraft.api.admin.OrderMessageResponse;
import io.mailraft.api.admin.OrderZoneRequest;
import io.mailraft.api.admin.OrderZoneResponse;
import io.mailraft.api.admin.OrderedDelivery;
import io.mailraft.api.admin.ZoneOrder;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.Rate;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.AutomaticActions;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.selection.SelectionOperations;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls of the admin API that suspend and resume delivery, and that hold, release, retry and cancel
 * deliveries. Errors are gRPC statuses.
 */
final class OperationRpcs {
  private static final Logger LOG = LoggerFactory.getLogger(OperationRpcs.class);
  private static final int AUTHOR_CHARS_MAX = 200;
  private static final int REASON_CHARS_MAX = 700;
  private static final int LISTED_MAX = 1000;

  /** Longest time of a suspension that ends by itself. */
  private static final Duration DURATION_MAX = Duration.ofDays(365);

  private final Suspensions suspensions;
  private final AutomaticActions actions;
  private final SuspensionTargets targets;
  private final MessageOperations operations;
  private final SelectionOperations selectionOperations;
  private final InstantSource clock;

  OperationRpcs(
      Suspensions suspensions,
      AutomaticActions actions,
      SuspensionTargets targets,
      MessageOperations operations,
      SelectionOperations selectionOperations,
      InstantSource clock) {
    this.suspensions = suspensions;
    this.actions = actions;
    this.targets = targets;
    this.operations = operations;
    this.selectionOperations = selectionOperations;
    this.clock = clock;
  }

  /** Suspends or resumes a target. */
  OrderZoneResponse suspension(OrderZoneRequest request) throws QueueException {
    check(request.getAuthor(), request.getReason());
    boolean resume = request.getOrder() == ZoneOrder.ZONE_RESUME;
    SuspensionTarget target = targets.read(request.getKind(), request.getZone());
    Optional<Suspension> previous = suspensions.find(target);
    // Automatic actions also concern addresses that are in no pool.
    boolean known =
        previous.isPresent() || (resume && actions.active().stream().anyMatch(concerns(target)));
    if (!known) {
      targets.checkExists(target);
    }
    return switch (request.getOrder()) {
      case ZONE_SUSPEND -> suspend(target, request, previous);
      case ZONE_RESUME -> resume(target, request, previous);
      case ZONE_ORDER_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("order: must be ZONE_SUSPEND or ZONE_RESUME");
    };
  }

  private OrderZoneResponse suspend(
      SuspensionTarget target, OrderZoneRequest request, Optional<Suspension> previous)
      throws QueueException {
    boolean changed =
        suspensions.suspend(
            target, request.getAuthor(), request.getReason(), untilMillis(request.getDuration()));
    OrderZoneResponse.Builder answer = OrderZoneResponse.newBuilder();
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

  private long untilMillis(String duration) {
    if (duration.isEmpty()) {
      return 0;
    }
    Duration time;
    try {
      time = Durations.parse(duration);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("duration: " + e.getMessage());
    }
    if (time.isZero() || time.compareTo(DURATION_MAX) > 0) {
      throw new IllegalArgumentException(
          "duration: %s; expected more than 0 and at most %s"
              .formatted(duration, Durations.format(DURATION_MAX)));
    }
    return clock.millis() + time.toMillis();
  }

  private static boolean isBy(Suspension current, OrderZoneRequest request) {
    return current.author().equals(request.getAuthor())
        && current.reason().equals(request.getReason());
  }

  private OrderZoneResponse resume(
      SuspensionTarget target, OrderZoneRequest request, Optional<Suspension> previous)
      throws QueueException {
    boolean changed = suspensions.resume(target) || previous.isPresent();
    if (changed) {
      LOG.info(
          "resumed target=\"{}\" author=\"{}\" reason=\"{}\"",
          target,
          request.getAuthor(),
          request.getReason());
    }
    List<ReceiverAction> ended = endActions(target, request);
    if (changed || !ended.isEmpty()) {
      selectionOperations.retryResumed(target, request.getAuthor(), request.getReason());
    }
    OrderZoneResponse.Builder answer =
        OrderZoneResponse.newBuilder().setChanged(changed || !ended.isEmpty());
    previous.ifPresent(order -> answer.setSuspension(message(target, order)));
    ended.forEach(action -> answer.addEnded(message(action)));
    return answer.build();
  }

  private List<ReceiverAction> endActions(SuspensionTarget target, OrderZoneRequest request)
      throws QueueException {
    String author = "ended by " + request.getAuthor() + ": " + request.getReason();
    return actions.end(concerns(target), author);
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
        .setCategory(action.rule().category().id())
        .setReply(action.reply())
        .setRate(action.rate().map(Rate::toString).orElse(""))
        .setNextZone(action.rule().zone().orElse(""))
        .setSinceMillis(action.sinceMillis())
        .setUntilMillis(action.untilMillis())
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

  /** Holds, releases, cancels or retries deliveries of a message. */
  OrderMessageResponse message(OrderMessageRequest request) throws QueueException {
    check(request.getAuthor(), request.getReason());
    MessageId id = MessageId.parse(request.getId());
    MessageOperations.Action action = action(request.getOrder());
    String description =
        "%s by %s: %s".formatted(pastTense(action), request.getAuthor(), request.getReason());
    OrderMessageResponse.Builder answer = OrderMessageResponse.newBuilder().setId(id.toString());
    operations.apply(action, id, request.getSeq(), description, changed -> add(answer, changed));
    if (answer.getDeliveriesCount() == 0) {
      throw error(
          Status.NOT_FOUND,
          "no delivery "
              + request.getId()
              + (request.getSeq() == 0 ? "" : " " + request.getSeq())
              + " found; the id is unknown, or its record has expired");
    }
    LOG.info(
        "deliveries changed message={} deliveries={} action=\"{}\"",
        id,
        answer.getObeyed() + answer.getClaimed() + answer.getEnded() + answer.getOther(),
        description);
    return answer.build();
  }

  private static void add(OrderMessageResponse.Builder answer, MessageOperations.Changed changed) {
    count(answer, changed.result());
    if (answer.getDeliveriesCount() < LISTED_MAX) {
      answer.addDeliveries(
          OrderedDelivery.newBuilder()
              .setSeq(changed.row().seq())
              .setRecipient(changed.row().delivery().getAddress())
              .setResult(result(changed.result()))
              .setState(DeliveryStateNames.state(changed.row())));
    }
  }

  private static MessageOperations.Action action(MessageOrder order) {
    return switch (order) {
      case MESSAGE_HOLD -> MessageOperations.Action.HOLD;
      case MESSAGE_RESUME -> MessageOperations.Action.RESUME;
      case MESSAGE_CANCEL -> MessageOperations.Action.CANCEL;
      case MESSAGE_CANCEL_AND_NOTIFY -> MessageOperations.Action.CANCEL_AND_NOTIFY;
      case MESSAGE_SEND_NOW -> MessageOperations.Action.SEND_NOW;
      case MESSAGE_ORDER_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              "order: must be MESSAGE_HOLD, MESSAGE_RESUME, MESSAGE_CANCEL, MESSAGE_SEND_NOW or"
                  + " MESSAGE_CANCEL_AND_NOTIFY");
    };
  }

  private static String pastTense(MessageOperations.Action action) {
    return switch (action) {
      case HOLD -> "held";
      case RESUME -> "resumed";
      case CANCEL, CANCEL_AND_NOTIFY -> "cancelled";
      case SEND_NOW -> "sent now";
    };
  }

  private static void count(OrderMessageResponse.Builder answer, MessageOperations.Result result) {
    switch (result) {
      case DONE -> answer.setObeyed(answer.getObeyed() + 1);
      case CLAIMED -> answer.setClaimed(answer.getClaimed() + 1);
      case ENDED -> answer.setEnded(answer.getEnded() + 1);
      case OTHER, UNKNOWN -> answer.setOther(answer.getOther() + 1);
    }
  }

  private static String result(MessageOperations.Result result) {
    return result == MessageOperations.Result.DONE
        ? "obeyed"
        : result.name().toLowerCase(Locale.ROOT);
  }

  /** Checks the author and the reason of an order. */
  static void check(String author, String reason) {
    checkAuthor(author);
    checkText("reason", reason, REASON_CHARS_MAX);
  }

  static void checkAuthor(String author) {
    checkText("author", author, AUTHOR_CHARS_MAX);
  }

  /** Checks a text that is stored with an order. */
  static void checkText(String field, String text, int max) {
    if (text.isBlank() || text.length() > max) {
      throw new IllegalArgumentException(
          "%s: %d characters; expected 1 to %d".formatted(field, text.length(), max));
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(field + ": must not contain control characters");
    }
  }
}
