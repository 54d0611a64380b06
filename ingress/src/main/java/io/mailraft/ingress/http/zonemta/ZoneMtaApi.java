package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.router.Router;
import java.util.function.Supplier;

/** HTTP calls of ZoneMTA's API. */
public final class ZoneMtaApi {
  private final SubmissionEndpoints shared;
  private final SendEndpoint send;
  private final SendRawEndpoint sendRaw;
  private final CounterEndpoints counters;
  private final QueuedEndpoint queued;
  private final MessageEndpoint message;
  private final FetchEndpoint fetch;
  private final DeliveryOperationEndpoints operations;
  private final SuppressionListEndpoints suppressions;

  /**
   * @param shared resources that the API calls of the listener share
   * @param router current routing rules and zones
   */
  public ZoneMtaApi(
      SubmissionEndpoints shared, Supplier<Router> router, SuppressionAccess suppressions) {
    this.shared = shared;
    HttpSubmissionContext context = shared.context();
    QueueAccess access = shared.access();
    ZoneNames zones = new ZoneNames(access, context, router);
    this.send = new SendEndpoint(context, shared.spools());
    this.sendRaw = new SendRawEndpoint(context);
    this.counters = new CounterEndpoints(access, zones, context.clock());
    this.queued = new QueuedEndpoint(access, zones);
    this.message = new MessageEndpoint(access, context.heap());
    this.fetch = new FetchEndpoint(access);
    this.suppressions = new SuppressionListEndpoints(context, shared.spools(), suppressions);
    this.operations = new DeliveryOperationEndpoints(access, context.trusted(), context.clock());
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    server
        .route()
        .post("/send")
        .build(shared.submitService(send, ErrorFormat.PLAIN))
        .route()
        .post("/send-raw")
        .build(shared.submitService(sendRaw, ErrorFormat.PLAIN))
        .route()
        .get("/counter/zone/{zone}")
        .build(service(AccessRight.READ, counters::zone))
        .route()
        .get("/counter/domain/{domain}")
        .build(service(AccessRight.READ, counters::domain))
        .route()
        .get("/queue/{zone}")
        .build(service(AccessRight.READ, counters::queue))
        .route()
        .get("/zones")
        .build(service(AccessRight.READ, counters::zones))
        .route()
        .get("/queued/{type}/{zone}")
        .build(service(AccessRight.READ, queued))
        .route()
        .get("/message/{id}")
        .build(shared.statusService(message, ErrorFormat.PLAIN))
        .route()
        .get("/fetch/{id}")
        .build(service(AccessRight.READ, fetch))
        .route()
        .delete("/message/{id}/{seq}")
        .build(service(AccessRight.OPERATE, operations::cancel))
        .route()
        .put("/message/{id}/{seq}")
        .build(service(AccessRight.OPERATE, operations::sendNow))
        .route()
        .get("/suppressionlist")
        .build(service(AccessRight.READ, suppressions::list))
        .route()
        .post("/suppressionlist")
        .build(service(AccessRight.OPERATE, suppressions::add))
        .route()
        .delete("/suppressionlist")
        .build(service(AccessRight.OPERATE, suppressions::remove));
  }

  private HttpService service(AccessRight right, BlockingCalls.Call call) {
    return shared.service(right, call, ErrorFormat.PLAIN);
  }
}
