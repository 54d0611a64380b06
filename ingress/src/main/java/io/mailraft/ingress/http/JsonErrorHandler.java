package io.mailraft.ingress.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.ingress.http.mailgun.MailgunErrors;
import io.mailraft.ingress.http.resend.ResendErrors;
import io.mailraft.ingress.http.ses.SesErrors;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.json.Json;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler of errors that occur outside of the API calls, such as unknown paths and rejected
 * requests. They have the format of the API at the requested path. Except for Mailgun and SES, they
 * have the field {@code statusCode}: Resend's library for Ruby takes any response without it for a
 * success, also that to a wrong base URL.
 */
public final class JsonErrorHandler implements ServerErrorHandler {
  private static final Logger LOG = LoggerFactory.getLogger(JsonErrorHandler.class);

  @Override
  public @Nullable HttpResponse onServiceException(ServiceRequestContext context, Throwable cause) {
    return null; // The default handler determines the status and calls renderStatus.
  }

  @Override
  public AggregatedHttpResponse renderStatus(
      @Nullable ServiceRequestContext context,
      ServiceConfig config,
      @Nullable RequestHeaders headers,
      HttpStatus status,
      @Nullable String description,
      @Nullable Throwable cause) {
    String path = headers == null ? "" : pathOf(headers);
    if (status.equals(HttpStatus.INTERNAL_SERVER_ERROR)) {
      LOG.debug("internal error of the HTTP server", cause);
    }
    ErrorFormat format = format(headers == null ? HttpMethod.UNKNOWN : headers.method(), path);
    // Without headers, the request was not valid HTTP/1, or FramingCheck rejected it.
    ApiError apiError = ApiError.of(status, text(status, headers));
    if (headers != null
        && format.isPartialApi()
        && (status.equals(HttpStatus.NOT_FOUND) || status.equals(HttpStatus.METHOD_NOT_ALLOWED))) {
      apiError =
          new ApiError(
              HttpStatus.BAD_REQUEST,
              ErrorFormat.UNSUPPORTED_CALL,
              "Mailraft does not support the call %s %s; /v1/openapi.json lists all calls"
                  .formatted(headers.method(), InputException.quoted(path)),
              Optional.empty(),
              Optional.empty());
    }
    return response(format, path, ResponseHeaders.builder(apiError.status()), apiError);
  }

  private static AggregatedHttpResponse response(
      ErrorFormat format, String path, ResponseHeadersBuilder headers, ApiError apiError) {
    format.addHeaders(apiError, headers);
    return AggregatedHttpResponse.of(
        headers.contentType(format.mediaType()).build(), body(format, apiError, path));
  }

  private static String text(HttpStatus status, @Nullable RequestHeaders headers) {
    if (headers == null) {
      return status.equals(HttpStatus.BAD_REQUEST)
          ? "the HTTP request is malformed or ambiguous (RFC 9112); the connection closes"
          : status.reasonPhrase().toLowerCase(Locale.ROOT);
    }
    if (status.equals(HttpStatus.NOT_FOUND)) {
      return "unknown path; /v1/openapi.json lists all calls";
    }
    if (status.equals(HttpStatus.METHOD_NOT_ALLOWED)) {
      return "this path has no method " + headers.method() + "; /v1/openapi.json lists all calls";
    }
    return status.reasonPhrase().toLowerCase(Locale.ROOT);
  }

  private static HttpData body(ErrorFormat format, ApiError apiError, String path) {
    if (format.isPartialApi()) {
      return HttpData.wrap(format.body(apiError, path));
    }
    ObjectNode body =
        Json.tree(format.document(apiError, path)).put("statusCode", apiError.status().code());
    if (format.equals(ErrorFormat.PLAIN) && apiError.status().equals(HttpStatus.NOT_FOUND)) {
      // The path can be one of the calls of Resend that we lack.
      body.setAll(Json.tree(ResendErrors.FORMAT.document(apiError, path)));
    }
    return HttpData.wrap(Json.bytes(Json.of(body)));
  }

  private static String pathOf(RequestHeaders headers) {
    int query = headers.path().indexOf('?');
    return query < 0 ? headers.path() : headers.path().substring(0, query);
  }

  private static ErrorFormat format(HttpMethod method, String path) {
    Optional<SesErrors> ses = SesErrors.of(method, path);
    if (ses.isPresent()) {
      return ses.get();
    }
    if (MailgunErrors.covers(path)) {
      return MailgunErrors.FORMAT;
    }
    if (ProblemDetails.covers(path)) {
      return ProblemDetails.FORMAT;
    }
    return ResendErrors.covers(path) ? ResendErrors.FORMAT : ErrorFormat.PLAIN;
  }

  /**
   * Returns an error response with the given message.
   *
   * @param path path of the request
   */
  public static HttpResponse respond(String path, HttpStatus status, String error) {
    return respond(path, ResponseHeaders.builder(status), error);
  }

  /** Returns an error response with additional headers. */
  static HttpResponse respond(String path, ResponseHeadersBuilder headers, String error) {
    return respond(path, headers, ApiError.of(headers.status(), error));
  }

  /**
   * Returns an error response with its own error code.
   *
   * @param code machine-readable error code
   */
  static HttpResponse respond(String path, HttpStatus status, String code, String error) {
    return respond(
        path,
        ResponseHeaders.builder(status),
        new ApiError(status, code, error, Optional.empty(), Optional.empty()));
  }

  /** Returns the response for an error. */
  public static HttpResponse respond(String path, ApiError apiError) {
    ResponseHeadersBuilder headers = ResponseHeaders.builder(apiError.status());
    apiError
        .retryAfter()
        .ifPresent(
            after -> headers.set(HttpHeaderNames.RETRY_AFTER, String.valueOf(after.toSeconds())));
    return respond(path, headers, apiError);
  }

  private static HttpResponse respond(
      String path, ResponseHeadersBuilder headers, ApiError apiError) {
    HttpMethod method =
        Optional.ofNullable(ServiceRequestContext.currentOrNull())
            .map(ServiceRequestContext::method)
            .orElse(HttpMethod.UNKNOWN);
    return response(format(method, path), path, headers, apiError).toHttpResponse();
  }
}
