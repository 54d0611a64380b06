package io.mailraft.admin.diagnose;

import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.api.admin.RefusedSubmission;
import io.mailraft.api.admin.RefusedSubmissionList;
import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.node.AccessRight;
import io.mailraft.events.format.EventJson;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.queue.QueueStatus;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.limit.KeyedPermits;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** GET /v1/refused-submissions: the refused submissions that a client may read (I12). */
public final class RefusedSubmissionsEndpoint {
  /** Limit of concurrent searches, because each is work for all nodes. */
  private static final int CONCURRENT_MAX = 16;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final SubmissionEndpoints shared;
  private final RefusedSubmissionSearch search;
  private final KeyedPermits limiter = new KeyedPermits(CONCURRENT_MAX);

  public RefusedSubmissionsEndpoint(SubmissionEndpoints shared, QueueStatus queue) {
    this.shared = shared;
    this.search = new RefusedSubmissionSearch(queue);
  }

  private record Result(List<Row> submissions, boolean more, List<String> missingNodes) {}

  private record Row(
      String time,
      long count,
      String node,
      String listener,
      String origin,
      @Nullable String account,
      String from,
      List<String> to,
      int recipients,
      String reply) {
    static Row of(RefusedSubmission submission) {
      return new Row(
          EventJson.time(submission.getTimeMillis()),
          submission.getCount(),
          submission.getNode(),
          submission.getListener(),
          submission.getOrigin(),
          submission.getAccount().isEmpty() ? null : submission.getAccount(),
          submission.getSender(),
          submission.getRecipientsList(),
          submission.getRecipientCount(),
          submission.getReply());
    }
  }

  /** Registers the call with a server. */
  public void register(ServerBuilder server) {
    server
        .route()
        .get("/v1/refused-submissions")
        .build(shared.service(AccessRight.READ, this::serve, ProblemDetails.FORMAT));
  }

  private void serve(HttpCall exchange) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "address", "limit");
    Optional<String> address = parameters.filter("address");
    if (address.filter(text -> !AddressFilter.isValid(text)).isPresent()) {
      throw QueryParameters.invalid(
          "address", "must be an address such as ada@example.net, or @ and a domain");
    }
    KeyedPermits.Permit permit = acquire(exchange.clientName());
    RefusedSubmissionList found;
    try {
      found =
          search.find(address.orElse(""), shared.access().readable(exchange), parameters.limit());
    } finally {
      permit.release();
    }
    exchange.hold(found.getSubmissionsList(), RefusedSubmission::getSerializedSize);
    exchange.jsonStream(
        Json.of(
            new Result(
                found.getSubmissionsList().stream().map(Row::of).toList(),
                found.getMore(),
                found.getMissingNodesList())));
  }

  private KeyedPermits.Permit acquire(String client) throws ApiException {
    return limiter
        .acquire(client)
        .orElseThrow(() ->
            ApiException.tooMany(
                "searches for refused submissions", limiter.hasFairShare(client), RETRY_AFTER));
  }
}
