package io.mailraft.ingress.http.server;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.MediaType;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Format of error responses of an API. */
public interface ErrorFormat {

  /** Format of ZoneMTA's API: {@code {"error": ..., "code": ...}}. */
  ErrorFormat PLAIN =
      new ErrorFormat() {
        @Override
        public MediaType mediaType() {
          return MediaType.JSON_UTF_8;
        }

        @Override
        public void write(JsonGenerator json, ApiError apiError, String instance)
            throws IOException {
          json.writeStartObject();
          json.writeStringField("error", apiError.message());
          json.writeStringField("code", apiError.code());
          json.writeEndObject();
        }
      };

  MediaType mediaType();

  /**
   * Writes an error.
   *
   * @param instance path of the request
   */
  void write(JsonGenerator json, ApiError apiError, String instance) throws IOException;

  /**
   * Returns the body of an error response.
   *
   * @param instance path of the request
   */
  default byte[] body(ApiError apiError, String instance) {
    try {
      return HttpCall.bytes(json -> write(json, apiError, instance));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write JSON to memory", e);
    }
  }
}
