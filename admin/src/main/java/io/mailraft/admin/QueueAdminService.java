package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.admin.diagnose.ContentRpc;
import io.mailraft.admin.diagnose.FindDeliveriesRpc;
import io.mailraft.admin.diagnose.WhyRpc;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ChangeMessageResponse;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.ExportDeliveriesResponse;
import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FindDeliveriesResponse;
import io.mailraft.api.admin.GetOperationRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.ListOperationsRequest;
import io.mailraft.api.admin.ListOperationsResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.ReadContentRequest;
import io.mailraft.api.admin.ReadContentResponse;
import io.mailraft.api.admin.RunOperationRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.WhyResponse;
import io.mailraft.api.csv.DeliveriesCsv;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.RestoreHold;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.queue.selection.SelectionList;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import java.time.InstantSource;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;

/** gRPC service for views of the queue, and for operations on messages and selections. */
public final class QueueAdminService extends QueueAdminGrpc.QueueAdminImplBase {
  private static final int PAGE_DEFAULT = 100;
  private static final int TEXT_CHARS_MAX = 500;

  private final QueueAdministration queue;
  private final QueueViews views;
  private final SelectionOperations operations;
  private final InstantSource clock;

  /** Creates the service of a node. */
  public QueueAdminService(QueueAdministration queue, InstantSource clock) {
    this.queue = queue;
    this.views = new QueueViews(queue);
    this.operations = queue.selectionOperations();
    this.clock = clock;
  }

  @Override
  public void summarizeQueue(
      SummarizeQueueRequest request, StreamObserver<SummarizeQueueResponse> observer) {
    respond(
        observer,
        () -> {
          queue.names().checkZone(request.getZone());
          return views.summarize(
              request.hasSelection()
                  ? request.toBuilder().setSelection(checked(request.getSelection())).build()
                  : request);
        });
  }

  /** Refuses unknown names, and returns a selection with the ids of its accounts. */
  private Selection checked(Selection selection) {
    // First, because it limits the number and the length of the names.
    var _ = DeliverySelection.of(selection, clock.millis());
    queue.names().check(selection);
    return queue.accounts().withIds(selection);
  }

  @Override
  public void listDeliveries(
      ListDeliveriesRequest request, StreamObserver<ListDeliveriesResponse> observer) {
    respond(observer, () -> list(request));
  }

  @Override
  public void exportDeliveries(
      ListDeliveriesRequest request, StreamObserver<ExportDeliveriesResponse> observer) {
    respond(
        observer,
        () -> {
          ListDeliveriesResponse page = list(request);
          return ExportDeliveriesResponse.newBuilder()
              .setHeader(DeliveriesCsv.HEADER)
              .addAllLines(page.getDeliveriesList().stream().map(DeliveriesCsv::line).toList())
              .setNext(page.getNext())
              .build();
        });
  }

  private ListDeliveriesResponse list(ListDeliveriesRequest request) {
    DeliverySelection selection =
        DeliverySelection.of(
            request.getCursor().isEmpty()
                ? checked(request.getSelection())
                : queue.accounts().withIds(request.getSelection()),
            clock.millis());
    SelectionList.Page page =
        queue.selections().page(selection, request.getCursor(), limit(request.getLimit()));
    ListDeliveriesResponse.Builder response =
        ListDeliveriesResponse.newBuilder().setNext(page.next());
    page.rows().forEach(row -> response.addDeliveries(delivery(row)));
    return response.build();
  }

  private SelectedDelivery delivery(Row row) {
    Envelope envelope = row.message().getEnvelope();
    StoredDelivery delivery = row.delivery();
    DeliveryStatus status = DeliverySelection.status(row);
    return SelectedDelivery.newBuilder()
        .setId(row.id().message().toString())
        .setSeq(row.id().seq())
        .setSender(envelope.getSender())
        .setRecipient(delivery.getAddress())
        .setSubject(envelope.getSubject())
        .setAccount(MessageOwner.of(envelope).map(queue.accounts()::label).orElse(""))
        .setZone(delivery.getZone())
        .setDomain(delivery.getDomain())
        .setReceiver(DeliverySelection.host(delivery))
        .setSource(delivery.getSource())
        .setState(status.stateName())
        .setAttempts(delivery.getAttempts())
        .setAcceptedMillis(RestoreHold.acceptedMillis(row.message()))
        .setNextMillis(
            delivery.getState() == DeliveryState.DELIVERY_DEFERRED ? delivery.getNextMillis() : 0)
        .setLastMillis(delivery.getLastMillis())
        .setCategory(status.category())
        .setReply(status.reply())
        .setLateBounce(status.lateBounce())
        .setComplained(status.complained())
        .addAllTags(RestoreHold.tags(envelope, delivery))
        .build();
  }

  private static int limit(int requested) {
    int limit = requested == 0 ? PAGE_DEFAULT : requested;
    if (limit < 1 || limit > SelectionList.PAGE_MAX) {
      throw new IllegalArgumentException(
          "limit: %s is not in 1 to %d"
              .formatted(Integer.toUnsignedString(requested), SelectionList.PAGE_MAX));
    }
    return limit;
  }

  @Override
  public void createOperation(
      CreateOperationRequest request, StreamObserver<QueueOperation> observer) {
    respond(
        observer,
        () -> {
          check(request.getAuthor(), request.getReason(), request.getZone(), request.getText());
          return operations.create(
              request.toBuilder().setSelection(checked(request.getSelection())).build());
        });
  }

  /** Checks the fields that operations on a selection and on one message have. */
  private void check(String author, String reason, String zone, String text) {
    RequestTexts.check(author, reason);
    if (!text.isEmpty()) {
      RequestTexts.checkText("text", text, TEXT_CHARS_MAX);
    }
    Set<String> zones =
        queue.assignment().map(own -> own.settings().zones().keySet()).orElse(Set.of());
    if (!zone.isEmpty() && !zones.contains(zone)) {
      throw new IllegalArgumentException(UnknownName.ZONE.text(zone, zones));
    }
  }

  @Override
  public void runOperation(RunOperationRequest request, StreamObserver<QueueOperation> observer) {
    respond(observer, () -> found(operations.run(request.getId()), request.getId()));
  }

  @Override
  public void stopOperation(StopOperationRequest request, StreamObserver<QueueOperation> observer) {
    respond(observer, () -> found(operations.stop(request.getId()), request.getId()));
  }

  @Override
  public void getOperation(GetOperationRequest request, StreamObserver<QueueOperation> observer) {
    respond(observer, () -> found(operations.find(request.getId()), request.getId()));
  }

  private static QueueOperation found(Optional<QueueOperation> operation, String id) {
    return operation.orElseThrow(() -> new NoSuchElementException("no operation '" + id + "'"));
  }

  @Override
  public void listOperations(
      ListOperationsRequest request, StreamObserver<ListOperationsResponse> observer) {
    respond(
        observer,
        () -> ListOperationsResponse.newBuilder().addAllOperations(operations.all()).build());
  }

  @Override
  public void why(WhyRequest request, StreamObserver<WhyResponse> observer) {
    respond(observer, () -> new WhyRpc(queue, clock).handle(request));
  }

  @Override
  public void findDeliveries(
      FindDeliveriesRequest request, StreamObserver<FindDeliveriesResponse> observer) {
    respond(observer, () -> new FindDeliveriesRpc(queue).handle(request));
  }

  @Override
  public void readContent(
      ReadContentRequest request, StreamObserver<ReadContentResponse> observer) {
    respond(observer, () -> ContentRpc.read(queue.browser(), request.getId()));
  }

  @Override
  public void changeMessage(
      ChangeMessageRequest request, StreamObserver<ChangeMessageResponse> observer) {
    respond(
        observer,
        () -> {
          check(request.getAuthor(), request.getReason(), request.getZone(), request.getText());
          queue.freshness().catchUpShardOf(MessageId.parse(request.getId()));
          return new ChangeMessageRpc(queue.operations()).handle(request);
        });
  }
}
