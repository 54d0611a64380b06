package io.mailraft.admin;

import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ChangeMessageResponse;
import io.mailraft.api.admin.ChangedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.DeliveryStatus;
import java.util.Locale;
import java.util.NoSuchElementException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Call of the admin API that applies an operation to the deliveries of one message. */
final class ChangeMessageRpc {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeMessageRpc.class);
  private static final int LISTED_MAX = 1000;

  private final MessageOperations operations;
  private final ChangeMessageResponse.Builder answer = ChangeMessageResponse.newBuilder();
  private long held;
  private long scheduled;

  /** Creates the handler of one request. */
  ChangeMessageRpc(MessageOperations operations) {
    this.operations = operations;
  }

  ChangeMessageResponse handle(ChangeMessageRequest request) throws QueueException {
    MessageId id = MessageId.parse(request.getId());
    Operation operation = Operation.of(request.getOperation());
    String reason = operation.reason(request.getAuthor() + ": " + request.getReason());
    operations.apply(
        new OperationRequest(
            operation,
            reason,
            request.getZone(),
            request.getText(),
            request.getNotify(),
            OperationRequest.priority(request.getPriority())),
        id,
        request.getSeq(),
        this::add);
    if (answer.getDeliveriesCount() == 0) {
      throw new NoSuchElementException(
          "no delivery "
              + request.getId()
              + (request.getSeq() == 0 ? "" : " " + request.getSeq())
              + " found; the id is unknown, or its record has expired");
    }
    LOG.info(
        "deliveries changed message={} deliveries={} operation={} by=\"{}\"",
        id,
        answer.getChanged() + answer.getPending() + answer.getUnchanged(),
        operation.text(),
        reason);
    return answer.setId(id.toString()).setNotice(Operation.retryNotice(held, scheduled)).build();
  }

  private void add(MessageOperations.Changed changed) {
    switch (changed.result()) {
      case DONE -> answer.setChanged(answer.getChanged() + 1);
      case PENDING -> answer.setPending(answer.getPending() + 1);
      default -> answer.setUnchanged(answer.getUnchanged() + 1);
    }
    held += changed.result() == MessageOperations.Result.HELD ? 1 : 0;
    scheduled += changed.result() == MessageOperations.Result.SCHEDULED ? 1 : 0;
    if (answer.getDeliveriesCount() < LISTED_MAX) {
      answer.addDeliveries(
          ChangedDelivery.newBuilder()
              .setSeq(changed.row().seq())
              .setRecipient(changed.row().delivery().getAddress())
              .setResult(changed.result().name().toLowerCase(Locale.ROOT))
              .setState(DeliveryStatus.of(changed.row()).stateName()));
    }
  }
}
