package io.mailraft.ingress.http.resend;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.BatchEndpoint;
import io.mailraft.ingress.http.v1.MessageSubmitter;
import io.mailraft.queue.model.QueueException;

/** Calls of Resend's API: at the root, as its libraries expect, and below {@code /resend}. */
public final class ResendApi {

  private final SubmissionEndpoints shared;
  private final EmailEndpoints emails;
  private final BatchEndpoint batch;

  public ResendApi(SubmissionEndpoints shared) {
    this.shared = shared;
    HttpSubmissionContext context = shared.context();
    MessageSubmitter submitter =
        new MessageSubmitter(
            context, shared.spools(), (reader, _) -> new ResendFields(reader, context.clock()));
    this.emails = new EmailEndpoints(context, submitter, shared.access(), shared.spools());
    this.batch = new BatchEndpoint(context, shared.spools(), submitter, new ResendBatch());
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    for (String path : ResendErrors.PATHS) {
      server
          .route()
          .post(path)
          .build(submitService(emails::send))
          .route()
          .get(path)
          .build(service(AccessRight.READ, emails::list))
          .route()
          .post(path + "/batch")
          .build(submitService(batch))
          .route()
          .get(path + "/{id}")
          .build(shared.statusService(emails::get, ResendErrors.FORMAT))
          .route()
          .patch(path + "/{id}")
          .build(service(AccessRight.OPERATE, emails::update))
          .route()
          .post(path + "/{id}/cancel")
          .build(service(AccessRight.OPERATE, emails::cancel));
    }
  }

  private HttpService service(AccessRight right, BlockingCalls.Call call) {
    return shared.service(right, call, ResendErrors.FORMAT);
  }

  private HttpService submitService(RefusalLog.Call call) {
    return shared.submitService(
        (exchange, log) -> {
          try {
            call.serve(exchange, log);
          } catch (QueueException e) {
            if (e.reason() == QueueException.Reason.KEY_USED) {
              throw new ApiException(HttpStatus.CONFLICT, "IdempotencyKeyReused", e.text());
            }
            throw e;
          }
        },
        ResendErrors.FORMAT);
  }
}
