package io.mailraft.ingress.http.resend;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.v1.BatchEndpoint;
import io.mailraft.ingress.http.v1.BatchResponse;
import io.mailraft.ingress.http.v1.MessageSubmitter;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Format of a batch. By default, no email is sent if one is refused. With {@code
 * x-batch-validation: permissive}, the valid ones are sent.
 */
final class ResendBatch implements BatchEndpoint.Format {
  private static final int EMAILS_MAX = 100;

  @Override
  public boolean allOrNone(HttpCall exchange, int messages) throws IOException {
    if (messages == 0 || messages > EMAILS_MAX) {
      throw new InputException(
          InputException.Fault.INVALID_CONTENT,
          "a batch has 1 to " + EMAILS_MAX + " emails, not " + messages);
    }
    return !isPermissive(exchange);
  }

  private static boolean isPermissive(HttpCall exchange) {
    return exchange.header("x-batch-validation").filter("permissive"::equals).isPresent();
  }

  @Override
  public BatchResponse response(SpoolFile spool, int messages) {
    return new Response();
  }

  private static final class Response implements BatchResponse {
    private final Map<Integer, MessageId> ids = new TreeMap<>();
    private final Map<Integer, ApiError> errors = new TreeMap<>();

    @Override
    public synchronized void accepted(int index, MessageSubmitter.Submitted submitted) {
      ids.put(index, submitted.submission().id());
    }

    @Override
    public synchronized void refused(int index, ApiError apiError) {
      errors.put(index, apiError);
    }

    /** Returns the error for emails that had passed all checks before the cluster failed. */
    private ApiException incomplete() {
      ApiError first = errors.values().iterator().next();
      return new ApiException(
          HttpStatus.SERVICE_UNAVAILABLE,
          first.code(),
          "%d of %d emails were not accepted; repeat the batch with the same idempotency key: %s"
              .formatted(errors.size(), errors.size() + ids.size(), first.message()));
    }

    @Override
    public synchronized void send(HttpCall exchange) throws IOException {
      if (!errors.isEmpty() && !isPermissive(exchange)) {
        throw incomplete();
      }
      exchange.json(
          HttpStatus.OK,
          Json.of(
              new Result(
                  ids.values().stream()
                      .map(id -> Map.of("id", ResendIds.ofMessage(exchange, id)))
                      .toList(),
                  isPermissive(exchange)
                      ? errors.entrySet().stream()
                          .map(error -> new Refusal(error.getKey(), error.getValue().message()))
                          .toList()
                      : null)));
    }
  }

  private record Result(List<Map<String, String>> data, @Nullable List<Refusal> errors) {}

  private record Refusal(int index, String message) {}
}
