package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.CreateOrderRequest;
import io.mailraft.api.admin.GetOrderRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.ListOrdersRequest;
import io.mailraft.api.admin.ListOrdersResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.QueueOrder;
import io.mailraft.api.admin.RunOrderRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.StopOrderRequest;
import io.mailraft.api.admin.SummarizeQueueRequest;
import io.mailraft.api.admin.SummarizeQueueResponse;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.selection.DeliverySelection;
import io.mailraft.queue.selection.QueueOrders;
import io.mailraft.queue.selection.SelectionList;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import java.time.InstantSource;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Optional;

/** gRPC service for views of the queue, selections of deliveries, and orders on them. */
public final class QueueAdminService extends QueueAdminGrpc.QueueAdminImplBase {
  private static final int PAGE_DEFAULT = 100;
  private static final int TEXT_CHARS_MAX = 500;

  private final Queue queue;
  private final QueueViews views;
  private final QueueOrders orders;
  private final InstantSource clock;

  /** Creates the service of a node. */
  public QueueAdminService(Queue queue, InstantSource clock) {
    this.queue = queue;
    this.views = new QueueViews(queue.browser(), queue.scans());
    this.orders = queue.selectionOrders();
    this.clock = clock;
  }

  @Override
  public void summarizeQueue(
      SummarizeQueueRequest request, StreamObserver<SummarizeQueueResponse> observer) {
    respond(observer, () -> views.summarize(request));
  }

  @Override
  public void listDeliveries(
      ListDeliveriesRequest request, StreamObserver<ListDeliveriesResponse> observer) {
    respond(observer, () -> list(request));
  }

  private ListDeliveriesResponse list(ListDeliveriesRequest request) {
    DeliverySelection selection = DeliverySelection.of(request.getSelection(), clock.millis());
    SelectionList.Page page =
        queue.selections().page(selection, request.getCursor(), limit(request.getLimit()));
    ListDeliveriesResponse.Builder response =
        ListDeliveriesResponse.newBuilder().setNext(page.next());
    page.rows().forEach(row -> response.addDeliveries(delivery(row)));
    return response.build();
  }

  private static SelectedDelivery delivery(Row row) {
    Envelope envelope = row.message().getEnvelope();
    StoredDelivery delivery = row.delivery();
    return SelectedDelivery.newBuilder()
        .setId(row.id().message().toString())
        .setSeq(row.id().seq())
        .setSender(envelope.getSender())
        .setRecipient(delivery.getAddress())
        .setSubject(envelope.getSubject())
        .setAccount(MessageOwner.of(envelope).orElse(""))
        .setZone(delivery.getZone())
        .setDomain(delivery.getDomain())
        .setSite(DeliverySelection.host(delivery))
        .setSource(delivery.getSource())
        .setState(DeliverySelection.state(row).name().toLowerCase(Locale.ROOT))
        .setAttempts(delivery.getAttempts())
        .setAcceptedMillis(row.message().getStampMillis())
        .setNextMillis(
            delivery.getState() == DeliveryState.DELIVERY_DEFERRED ? delivery.getNextMillis() : 0)
        .setCategory(ReplyCategories.name(delivery.getCategory()))
        .setReply(delivery.getReply())
        .addAllTags(envelope.getTagsList())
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
  public void createOrder(CreateOrderRequest request, StreamObserver<QueueOrder> observer) {
    respond(observer, () -> orders.create(checked(request)));
  }

  private CreateOrderRequest checked(CreateOrderRequest request) {
    OrderRpcs.check(request.getAuthor(), request.getReason());
    if (!request.getText().isEmpty()) {
      OrderRpcs.checkText("text", request.getText(), TEXT_CHARS_MAX);
    }
    boolean knownZone =
        request.getZone().isEmpty()
            || queue
                .settings()
                .filter(document -> document.zones().containsKey(request.getZone()))
                .isPresent();
    if (!knownZone) {
      throw new IllegalArgumentException(
          "zone: the cluster has no zone '" + request.getZone() + "'");
    }
    return request;
  }

  @Override
  public void runOrder(RunOrderRequest request, StreamObserver<QueueOrder> observer) {
    respond(observer, () -> found(orders.run(request.getId()), request.getId()));
  }

  @Override
  public void stopOrder(StopOrderRequest request, StreamObserver<QueueOrder> observer) {
    respond(observer, () -> found(orders.stop(request.getId()), request.getId()));
  }

  @Override
  public void getOrder(GetOrderRequest request, StreamObserver<QueueOrder> observer) {
    respond(observer, () -> found(orders.find(request.getId()), request.getId()));
  }

  private static QueueOrder found(Optional<QueueOrder> order, String id) {
    return order.orElseThrow(() -> new NoSuchElementException("no order '" + id + "'"));
  }

  @Override
  public void listOrders(ListOrdersRequest request, StreamObserver<ListOrdersResponse> observer) {
    respond(observer, () -> ListOrdersResponse.newBuilder().addAllOrders(orders.all()).build());
  }
}
