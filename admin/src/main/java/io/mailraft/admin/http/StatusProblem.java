package io.mailraft.admin.http;

import com.google.common.base.Splitter;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.UnframedGrpcErrorHandler;
import io.grpc.Status;
import io.mailraft.http.server.ApiError;
import io.mailraft.ingress.http.v1.ProblemDetails;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/** Converts gRPC statuses to problem documents. */
final class StatusProblem implements UnframedGrpcErrorHandler {
  private static final String RETRY_SECONDS = "5";

  @Override
  public HttpResponse handle(
      ServiceRequestContext context, Status status, AggregatedHttpResponse response) {
    String text = Optional.ofNullable(status.getDescription()).orElse("");
    return respond(context, status.getCode(), decoded(text));
  }

  /** Returns an error response. */
  static HttpResponse respond(ServiceRequestContext context, Status.Code code, String text) {
    HttpStatus status = status(code);
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(status).contentType(ProblemDetails.FORMAT.mediaType());
    if (status.equals(HttpStatus.TOO_MANY_REQUESTS)
        || status.equals(HttpStatus.SERVICE_UNAVAILABLE)) {
      headers.set(HttpHeaderNames.RETRY_AFTER, RETRY_SECONDS);
    }
    if (status.equals(HttpStatus.UNAUTHORIZED)) {
      // Not Basic: browsers would ask for a password, which does not help the web console.
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer realm=\"mailraft\"");
    }
    return HttpResponse.of(headers.build(), HttpData.wrap(body(code, text, context.path())));
  }

  /** Returns a problem document. */
  static byte[] body(Status.Code code, String text, String path) {
    HttpStatus status = status(code);
    ApiError error =
        new ApiError(
            status,
            name(code),
            text.isEmpty() ? status.reasonPhrase() : text,
            Optional.empty(),
            Optional.empty());
    return ProblemDetails.FORMAT.body(error, path);
  }

  /** Decodes the percent-encoding of the header {@code grpc-message}. */
  private static String decoded(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  static HttpStatus status(Status.Code code) {
    return switch (code) {
      case OK -> HttpStatus.OK;
      case INVALID_ARGUMENT, OUT_OF_RANGE -> HttpStatus.BAD_REQUEST;
      case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED;
      case PERMISSION_DENIED -> HttpStatus.FORBIDDEN;
      case NOT_FOUND -> HttpStatus.NOT_FOUND;
      case ALREADY_EXISTS, ABORTED, FAILED_PRECONDITION -> HttpStatus.CONFLICT;
      case RESOURCE_EXHAUSTED -> HttpStatus.TOO_MANY_REQUESTS;
      case UNIMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED;
      case CANCELLED, DEADLINE_EXCEEDED, UNAVAILABLE -> HttpStatus.SERVICE_UNAVAILABLE;
      case UNKNOWN, INTERNAL, DATA_LOSS -> HttpStatus.INTERNAL_SERVER_ERROR;
    };
  }

  /** Returns the error code: {@code InvalidArgument} for {@code INVALID_ARGUMENT}. */
  private static String name(Status.Code code) {
    StringBuilder name = new StringBuilder();
    for (String word : Splitter.on('_').split(code.name())) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return name.toString();
  }
}
