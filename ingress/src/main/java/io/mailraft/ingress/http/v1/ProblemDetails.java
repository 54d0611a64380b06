package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.ingress.http.server.ApiError;
import io.mailraft.ingress.http.server.ErrorFormat;
import java.io.IOException;
import java.util.Optional;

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
  public void write(JsonGenerator json, ApiError error, String instance) throws IOException {
    json.writeStartObject();
    fields(json, error, instance, error.path());
    json.writeEndObject();
  }

  /**
   * Writes the fields of a problem into the current object.
   *
   * @param path JSON path of the invalid field within the complete request
   */
  static void fields(JsonGenerator json, ApiError error, String instance, Optional<String> path)
      throws IOException {
    json.writeStringField("type", TYPE + error.code());
    json.writeStringField("title", error.status().reasonPhrase());
    json.writeNumberField("status", error.status().code());
    json.writeStringField("detail", error.message());
    json.writeStringField("instance", instance);
    json.writeStringField("code", error.code());
    if (path.isPresent()) {
      json.writeStringField("path", path.get());
    }
  }

  /** Returns whether errors at a request path are problem documents. */
  public static boolean covers(String path) {
    return path.equals("/v1") || path.startsWith("/v1/");
  }
}
