package io.mailraft.ingress.http.v1;

import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.router.Router;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** HTTP calls below {@code /v1} that submit mail, and those that change it afterwards. */
public final class V1Api {
  private final SubmissionEndpoints shared;
  private final MessagesEndpoint messages;
  private final BatchEndpoint batch;
  private final MessageOperationEndpoints operations;
  private final SuppressionEndpoints suppressions;

  /**
   * @param router current routing rules and zones
   */
  public V1Api(
      SubmissionEndpoints shared, Supplier<Router> router, SuppressionAccess suppressions) {
    this.shared = shared;
    MessageSubmitter submitter =
        MessageSubmitter.v1(shared.context(), shared.spools(), () -> router.get().zones());
    this.messages = new MessagesEndpoint(shared.context(), submitter);
    this.batch = new BatchEndpoint(shared.context(), shared.spools(), submitter, BatchEndpoint.V1);
    this.suppressions = new SuppressionEndpoints(shared.context(), shared.spools(), suppressions);
    this.operations =
        new MessageOperationEndpoints(shared.context(), shared.spools(), shared.access());
  }

  /**
   * Registers the calls with a server.
   *
   * @param document adds other calls to the OpenAPI document
   */
  public void register(ServerBuilder server, UnaryOperator<String> document) {
    server
        .route()
        .post("/v1/messages")
        .build(shared.submitService(messages, ProblemDetails.FORMAT))
        .route()
        .post("/v1/messages/batch")
        .build(shared.submitService(batch, ProblemDetails.FORMAT))
        .route()
        .delete("/v1/messages/{id}")
        .build(service(AccessRight.OPERATE, operations::cancel))
        .route()
        .patch("/v1/messages/{id}")
        .build(service(AccessRight.OPERATE, operations::reschedule))
        .route()
        .post("/v1/messages/{id}/retry")
        .build(service(AccessRight.OPERATE, operations::retry))
        .route()
        .get("/v1/suppressions")
        .build(service(AccessRight.READ, suppressions::list))
        .route()
        .post("/v1/suppressions")
        .build(service(AccessRight.OPERATE, suppressions::add))
        .route()
        .post("/v1/suppressions/remove")
        .build(service(AccessRight.OPERATE, suppressions::removeCsv))
        .route()
        .get("/v1/suppressions/{address}")
        .build(service(AccessRight.READ, suppressions::show))
        .route()
        .delete("/v1/suppressions/{address}")
        .build(service(AccessRight.OPERATE, suppressions::remove))
        .route()
        .get("/v1/suppressions.csv")
        .build(service(AccessRight.READ, suppressions::exportCsv))
        .route()
        .post("/v1/suppressions.csv")
        .build(service(AccessRight.OPERATE, suppressions::importCsv));
    DocsPage.register(server, document);
  }

  private HttpService service(AccessRight right, BlockingCalls.Call call) {
    return shared.service(right, call, ProblemDetails.FORMAT);
  }
}
