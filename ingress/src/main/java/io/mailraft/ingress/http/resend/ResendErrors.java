package io.mailraft.ingress.http.resend;

import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ErrorFormat;
import java.util.List;

/** Errors in the format of Resend, with the names that its client libraries know. */
public final class ResendErrors implements ErrorFormat {
  /** The only instance. */
  public static final ResendErrors FORMAT = new ResendErrors();

  static final List<String> PATHS = List.of("/emails", "/resend/emails");

  private ResendErrors() {}

  /** Returns whether errors at a request path have this format. */
  public static boolean covers(String path) {
    // Some libraries double the slash after the base URL.
    String single = CharMatcher.is('/').collapseFrom(path + "/", '/');
    return single.startsWith("/emails/")
        || single.startsWith("/domains/")
        || single.startsWith("/resend/");
  }

  @Override
  public MediaType mediaType() {
    return MediaType.JSON_UTF_8;
  }

  @Override
  public Object document(ApiError error, String instance) {
    record Body(int statusCode, String name, String message) {}
    return new Body(error.status().code(), name(error), error.message());
  }

  private static String name(ApiError error) {
    return switch (error.code()) {
      case "NoRecipients" -> "missing_required_field";
      case "InvalidField" -> field(error.path().orElse(""), error.message());
      case "InvalidParameter" ->
          error.message().startsWith("Idempotency-Key")
              ? "invalid_idempotency_key"
              : "invalid_parameter";
      case "IdempotencyKeyReused" -> "invalid_idempotent_request";
      default -> name(error.status().code());
    };
  }

  private static String field(String path, String message) {
    if (path.startsWith("attachments")) {
      return "invalid_attachment";
    }
    if (message.endsWith("is missing")) {
      return "missing_required_field";
    }
    return path.equals("from") ? "invalid_from_address" : "validation_error";
  }

  private static String name(int status) {
    return switch (status) {
      case 401 -> "invalid_api_key";
      case 403 -> "restricted_api_key";
      case 404 -> "not_found";
      case 405 -> "method_not_allowed";
      case 429 -> "rate_limit_exceeded";
      case 500 -> "internal_server_error";
      default -> status > 500 ? "application_error" : "validation_error";
    };
  }
}
