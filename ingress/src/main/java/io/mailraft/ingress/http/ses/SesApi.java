package io.mailraft.ingress.http.ses;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;

/** Calls of Amazon SES. They are at the root, because some clients drop the path of a base URL. */
public final class SesApi {
  private final SubmissionEndpoints shared;

  public SesApi(SubmissionEndpoints shared) {
    this.shared = shared;
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {}
}
