package io.mailraft.ingress.http.mailgun;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;

/**
 * Calls of Mailgun's API. They are at the root, because some clients drop the path of a base URL.
 */
public final class MailgunApi {
  private final SubmissionEndpoints shared;

  public MailgunApi(SubmissionEndpoints shared) {
    this.shared = shared;
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {}
}
