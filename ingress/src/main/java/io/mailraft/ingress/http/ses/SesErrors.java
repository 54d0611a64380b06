package io.mailraft.ingress.http.ses;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ErrorFormat;
import java.util.Map;
import java.util.Optional;

/** Errors in the formats of Amazon SES, with the names that the AWS SDKs know. */
public enum SesErrors implements ErrorFormat {
  /** Version 1: an XML document with the name in {@code Code}. */
  V1,
  /** Version 2: a JSON document, with the name in the header {@code x-amzn-ErrorType}. */
  V2;

  static final String UNKNOWN_KEY = "UnknownKey";
  static final String WRONG_SIGNATURE = "WrongSignature";
  static final String INCOMPLETE_SIGNATURE = "IncompleteSignature";

  /** Returns the format of the errors of a request; empty if it is no call of SES. */
  public static Optional<SesErrors> of(HttpMethod method, String path) {
    if (path.startsWith("/v2/email/")) {
      return Optional.of(V2);
    }
    return method == HttpMethod.POST && path.equals("/") ? Optional.of(V1) : Optional.empty();
  }

  @Override
  public MediaType mediaType() {
    return this == V1 ? MediaType.XML_UTF_8 : MediaType.JSON_UTF_8;
  }

  @Override
  public Object document(ApiError error, String instance) {
    return Map.of("message", error.message());
  }

  @Override
  public byte[] body(ApiError error, String instance) {
    if (this == V2) {
      return ErrorFormat.super.body(error, instance);
    }
    return QueryResponse.error(
        error.status().isServerError() ? "Receiver" : "Sender", name(error), error.message());
  }

  @Override
  public void addHeaders(ApiError error, ResponseHeadersBuilder headers) {
    if (this == V2) {
      headers.set("x-amzn-errortype", name(error));
    }
  }

  @Override
  public boolean isPartialApi() {
    return true;
  }

  private String name(ApiError error) {
    return switch (error.code()) {
      case "Refused", "Forbidden", "MailLoop" ->
          error.status().code() == 403 ? name(403) : "MessageRejected";
      case "AccountSuspended" -> pick("AccountSendingPausedException", "SendingPausedException");
      case UNKNOWN_KEY -> name(401);
      case WRONG_SIGNATURE -> pick("SignatureDoesNotMatch", "InvalidSignatureException");
      case INCOMPLETE_SIGNATURE -> pick("IncompleteSignature", "IncompleteSignatureException");
      case UNSUPPORTED_CALL -> pick("InvalidAction", "BadRequestException");
      default -> name(error.status().code());
    };
  }

  private String name(int status) {
    return switch (status) {
      case 401 -> pick("InvalidClientTokenId", "UnrecognizedClientException");
      case 403 -> pick("AccessDenied", "AccessDeniedException");
      case 404 -> "NotFoundException";
      case 429 -> pick("Throttling", "TooManyRequestsException");
      case 500 -> "InternalFailure";
      default ->
          status > 500
              ? "ServiceUnavailable"
              : pick("InvalidParameterValue", "BadRequestException");
    };
  }

  private String pick(String ofV1, String ofV2) {
    return this == V1 ? ofV1 : ofV2;
  }
}
