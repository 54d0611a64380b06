package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.QueueException;
import java.io.IOException;
import java.util.function.Predicate;

/** Checks of submission requests before their body is read. */
public final class RequestPreconditions {
  private RequestPreconditions() {}

  /**
   * Checks the headers that describe the body.
   *
   * @param accepted returns whether the media type is accepted
   * @param hint required header, for the error message
   * @throws ApiException if the media type is wrong or the body is compressed
   * @throws InputException if the body is too large
   */
  public static void check(
      HttpCall exchange, HttpSubmissionContext context, Predicate<MediaType> accepted, String hint)
      throws IOException {
    if (exchange.contentType().filter(accepted).isEmpty()) {
      throw new ApiException(
          HttpStatus.UNSUPPORTED_MEDIA_TYPE,
          "UnsupportedMediaType",
          "the request requires " + hint);
    }
    if (exchange
        .header("Content-Encoding")
        .filter(coding -> !coding.equals("identity"))
        .isPresent()) {
      throw new ApiException(
          HttpStatus.UNSUPPORTED_MEDIA_TYPE,
          "UnsupportedMediaType",
          "the body must not be compressed");
    }
    long length = exchange.contentLength().orElse(0);
    if (length > context.maxMessageBytes()) {
      throw new InputException(
          Fault.TOO_LARGE,
          "the body has " + length + " bytes; the limit is " + context.maxMessageBytes());
    }
  }

  /**
   * Returns the client that submits mail with a request.
   *
   * @throws QueueException if the account of the client is suspended
   * @throws InputException if a header field that describes the client is invalid
   */
  public static ApiClient sender(HttpCall exchange, HttpSubmissionContext context, RefusalLog log)
      throws IOException, QueueException {
    ApiClient client =
        ApiClient.of(exchange, context.trusted()).withRights(context.rights(exchange));
    log.onClient(client);
    context.context().checkAccount(client.clientInfo());
    return client;
  }

  /**
   * Checks a request whose body is a form.
   *
   * @throws ApiException if the media type is wrong or the body is compressed
   * @throws InputException if the body is too large, or the URL has fields, which nobody would read
   */
  public static void form(HttpCall exchange, HttpSubmissionContext context) throws IOException {
    check(
        exchange,
        context,
        type -> type.is(MediaType.FORM_DATA) || type.is(MediaType.MULTIPART_FORM_DATA),
        "Content-Type: application/x-www-form-urlencoded or multipart/form-data");
    if (!exchange.queryNames().isEmpty()) {
      throw new InputException(
          Fault.INVALID_PARAMETER,
          "the parameter %s must be in the form, not in the URL"
              .formatted(InputException.quoted(exchange.queryNames().iterator().next())));
    }
  }

  /**
   * Checks the headers of a request whose body is JSON.
   *
   * @throws ApiException if the media type is wrong or the body is compressed
   * @throws InputException if the body is too large
   */
  public static void json(HttpCall exchange, HttpSubmissionContext context) throws IOException {
    check(
        exchange,
        context,
        type -> type.is(MediaType.JSON) || type.subtype().endsWith("+json"),
        "Content-Type: application/json");
  }
}
