package io.mailraft.ingress.http.v1;

import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ErrorFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Errors as problem documents (RFC 9457), the format of all calls below {@code /v1}. */
public final class ProblemDetails implements ErrorFormat {
  /** The only instance. */
  public static final ProblemDetails FORMAT = new ProblemDetails();

  /** Media type of a problem document. */
  private static final MediaType MEDIA_TYPE = MediaType.create("application", "problem+json");

  /** Prefix of the problem type; the error code follows. */
  private static final String TYPE = "urn:mailraft:problem:";

  private ProblemDetails() {}

  @Override
  public MediaType mediaType() {
    return MEDIA_TYPE;
  }

  @Override
  public Object document(ApiError error, String instance) {
    return document(error, instance, error.path());
  }

  /**
   * Returns the body of an error, for a response or for the result of a message in a batch.
   *
   * @param path JSON path of the invalid field within the complete request
   */
  static Object document(ApiError error, String instance, Optional<String> path) {
    record Body(
        String type,
        String title,
        int status,
        String detail,
        String instance,
        String code,
        @Nullable String path) {}
    return new Body(
        TYPE + error.code(),
        error.status().reasonPhrase(),
        error.status().code(),
        error.message(),
        instance,
        error.code(),
        path.orElse(null));
  }

  /** Returns whether errors at a request path are problem documents. */
  public static boolean covers(String path) {
    return path.equals("/v1") || path.startsWith("/v1/");
  }
}
