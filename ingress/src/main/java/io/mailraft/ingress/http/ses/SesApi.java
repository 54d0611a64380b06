package io.mailraft.ingress.http.ses;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.SelfService;
import io.mailraft.queue.ClusterControl;
import java.util.UUID;

/** Calls of Amazon SES. They are at the root, because some clients drop the path of a base URL. */
public final class SesApi {
  private final SubmissionEndpoints shared;
  private final SesQuota quota;
  private final SesSuppressions suppressions;

  public SesApi(
      SubmissionEndpoints shared,
      ClusterControl queue,
      SuppressionAccess access,
      SelfService selfService) {
    this.shared = shared;
    this.quota = new SesQuota(shared, queue);
    this.suppressions = new SesSuppressions(shared, access, selfService);
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    // For version 2, the SDKs find the id only in this field, and django-ses fails without an id.
    server.decorator((delegate, context, request) -> {
      if (SesErrors.of(context.method(), context.path()).isPresent()) {
        context.setAdditionalResponseHeader("x-amzn-requestid", UUID.randomUUID().toString());
      }
      return delegate.serve(context, request);
    });
    SendEndpoints send = new SendEndpoints(shared.context(), shared.spools(), quota);
    // Without this route, a client would take the page of the console for a success.
    HttpService getRefusal =
        shared
            .calls()
            .service(
                _ -> {
                  throw new ApiException(
                      HttpStatus.BAD_REQUEST,
                      ErrorFormat.UNSUPPORTED_CALL,
                      "Mailraft does not support calls of SES with GET; send the fields as a form with POST");
                },
                SesErrors.V1);
    server
        .route()
        .post("/")
        .build(shared.submitService(send::v1, SesErrors.V1))
        .route()
        .get("/")
        .matchesParams("Action")
        .build(getRefusal)
        .route()
        .post("/v2/email/outbound-emails")
        .build(shared.submitService(send::v2, SesErrors.V2));
    quota.register(server);
    suppressions.register(server);
  }
}
