package io.mailraft.http.server;

import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.mailraft.runtime.json.Json;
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
        public Object document(ApiError apiError, String instance) {
          return Json.object().put("error", apiError.message()).put("code", apiError.code());
        }
      };

  /** Code of the error for a call that another provider has, and Mailraft does not. */
  String UNSUPPORTED_CALL = "UnsupportedCall";

  MediaType mediaType();

  /** Adds the header fields that belong to an error in this format. */
  default void addHeaders(ApiError apiError, ResponseHeadersBuilder headers) {}

  /**
   * Returns whether this is the format of another provider whose clients take 404 as a result, such
   * as "the address is not suppressed". An unknown call then gets 400.
   */
  default boolean isPartialApi() {
    return false;
  }

  /**
   * Returns the body of an error, for {@link Json#of}.
   *
   * @param instance path of the request
   */
  Object document(ApiError apiError, String instance);

  /**
   * Returns the body of an error response.
   *
   * @param instance path of the request
   */
  default byte[] body(ApiError apiError, String instance) {
    try {
      return HttpCall.bytes(Json.of(document(apiError, instance)));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write JSON to memory", e);
    }
  }
}
