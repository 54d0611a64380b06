package io.mailraft.ingress.http.ses;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.ingress.http.v1.SelfService;
import io.mailraft.queue.ClusterControl;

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
    SendEndpoints send = new SendEndpoints(shared.context(), shared.spools(), quota);
    server
        .route()
        .post("/")
        .build(shared.submitService(send::v1, SesErrors.V1))
        .route()
        .post("/v2/email/outbound-emails")
        .build(shared.submitService(send::v2, SesErrors.V2));
    quota.register(server);
    suppressions.register(server);
  }
}
