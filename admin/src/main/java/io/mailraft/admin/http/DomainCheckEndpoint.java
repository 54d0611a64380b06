package io.mailraft.admin.http;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.admin.check.DomainCheck;
import io.mailraft.admin.check.Finding;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.value.DomainName;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.BlockingCalls;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.limit.KeyedPermits;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** GET /v1/domains/{domain}/check: checks a sender domain against the requirements of receivers. */
public final class DomainCheckEndpoint implements BlockingCalls.Call {
  /** Limit of concurrent checks. A check can need many DNS lookups. */
  private static final int CONCURRENT_MAX = 8;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  private final SubmissionEndpoints shared;
  private final DomainCheck check;
  private final KeyedPermits limiter = new KeyedPermits(CONCURRENT_MAX);

  private DomainCheckEndpoint(SubmissionEndpoints shared, DomainCheck check) {
    this.shared = shared;
    this.check = check;
  }

  /** Registers the call with a server. */
  public static void register(ServerBuilder server, SubmissionEndpoints shared, DomainCheck check) {
    server
        .route()
        .get("/v1/domains/{domain}/check")
        .build(
            shared.service(
                AccessRight.READ, new DomainCheckEndpoint(shared, check), ProblemDetails.FORMAT));
  }

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    String text = exchange.path("domain");
    String domain =
        DomainName.of(text)
            .filter(name -> name.indexOf('.') > 0)
            .orElseThrow(
                () ->
                    new InputException(
                        Fault.INVALID_PARAMETER,
                        InputException.quoted(text) + " is not a domain such as example.com"));
    // The findings name the DKIM keys and the source addresses of the domain.
    if (!shared.access().readsAll(exchange)
        && shared.context().rights(exchange).problem(domain).isPresent()) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "Forbidden",
          "a client without the role read can check only domains from which it can send");
    }
    List<Finding> findings = limited(exchange.clientName(), domain);
    exchange.json(
        HttpStatus.OK,
        Json.of(
            new Result(
                domain, DomainCheck.failed(findings), findings.stream().map(Check::of).toList())));
  }

  private List<Finding> limited(String client, String domain) throws ApiException {
    Optional<KeyedPermits.Permit> permit = limiter.acquire(client);
    if (permit.isEmpty()) {
      boolean ofClient = limiter.hasFairShare(client);
      throw new ApiException(
          ofClient ? HttpStatus.TOO_MANY_REQUESTS : HttpStatus.SERVICE_UNAVAILABLE,
          ofClient ? "TooManyRequests" : "Busy",
          "too many concurrent domain checks; try again later",
          Optional.of(RETRY_AFTER));
    }
    try {
      return check.check(domain, Optional.empty());
    } finally {
      permit.get().release();
    }
  }

  private record Result(String domain, boolean failed, List<Check> checks) {}

  private record Check(
      String status,
      String topic,
      String text,
      @Nullable String consequence,
      @Nullable String remedy) {
    static Check of(Finding finding) {
      return new Check(
          finding.status().name().toLowerCase(Locale.ROOT),
          finding.topic(),
          finding.text(),
          finding.consequence().isEmpty() ? null : finding.consequence(),
          finding.remedy().orElse(null));
    }
  }
}
