package io.mailraft.queue.selection;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** What an operation does with the deliveries of its selection. */
enum OperationAction {
  CANCEL(OperationKind.CANCEL, "cancelled"),
  HOLD(OperationKind.HOLD, "held"),
  RELEASE(OperationKind.RELEASE, "released"),
  RETRY(OperationKind.RETRY, "retried"),
  MOVE(OperationKind.MOVE, "moved"),
  BOUNCE(OperationKind.BOUNCE, "bounced");

  /** Reply that the sender of bounced mail gets, before the text of the operator (RFC 3463). */
  private static final String REFUSED = "554 5.7.1 ";

  private final OperationKind kind;
  private final String pastTense;

  OperationAction(OperationKind kind, String pastTense) {
    this.kind = kind;
    this.pastTense = pastTense;
  }

  /**
   * Returns the action with a name of the admin API.
   *
   * @throws IllegalArgumentException if there is none
   */
  static OperationAction of(String name) {
    return Arrays.stream(values())
        .filter(action -> action.text().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "action: unknown value '"
                        + name
                        + "'; expected "
                        + Arrays.stream(values())
                            .map(OperationAction::text)
                            .collect(Collectors.joining(", "))));
  }

  private String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns whether the action changes claimed deliveries at the end of their attempt. */
  boolean awaitsClaims() {
    return this != RELEASE && this != RETRY;
  }

  /**
   * Returns whether the operation would change a delivery.
   *
   * @param runMillis time at which the operation began to run; 0: it has not
   */
  boolean changes(Row row, CreateOperationRequest request, long runMillis) {
    StoredDelivery delivery = row.delivery();
    State state = DeliverySelection.state(row);
    return switch (this) {
      case CANCEL, BOUNCE -> state.compareTo(State.DELIVERED) < 0;
      case HOLD -> state.compareTo(State.HELD) < 0;
      case RELEASE -> state == State.HELD;
      // Mail that is to be sent later was not attempted. What was attempted since then is done.
      case RETRY ->
          state == State.DEFERRED
              && delivery.getAttempts() > 0
              && (runMillis == 0 || delivery.getLastMillis() < runMillis);
      case MOVE ->
          state.compareTo(State.DELIVERED) < 0 && !delivery.getZone().equals(request.getZone());
    };
  }

  /** Returns whether a delivery that was claimed has changed as ordered. */
  boolean hasChanged(StoredDelivery delivery, CreateOperationRequest request) {
    return switch (this) {
      case CANCEL -> delivery.getState() == DeliveryState.END_CANCELLED;
      case BOUNCE ->
          delivery.getState() == DeliveryState.END_BOUNCED
              && delivery.getReply().equals(reply(request));
      case HOLD -> delivery.getState() == DeliveryState.HELD;
      case MOVE -> delivery.getZone().equals(request.getZone());
      case RELEASE, RETRY -> false;
    };
  }

  private static String reply(CreateOperationRequest request) {
    return REFUSED + request.getText();
  }

  /** Returns the log record of the operation, without deliveries. */
  DeliveryOperation.Builder record(CreateOperationRequest request) {
    return DeliveryOperation.newBuilder()
        .setKind(kind)
        .setReason("%s by %s: %s".formatted(pastTense, request.getAuthor(), request.getReason()))
        .setNotify(this == CANCEL && request.getNotify())
        .setText(this == BOUNCE ? reply(request) : "")
        .setZone(this == MOVE ? request.getZone() : "")
        .setAfterClaim(awaitsClaims());
  }
}
