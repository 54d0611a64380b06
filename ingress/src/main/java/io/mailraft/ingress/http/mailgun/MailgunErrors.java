package io.mailraft.ingress.http.mailgun;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ErrorFormat;
import java.util.Map;
import java.util.stream.Stream;

/** Errors in the format of Mailgun: {@code {"message": ...}}. */
public final class MailgunErrors implements ErrorFormat {
  /** The only instance. */
  public static final MailgunErrors FORMAT = new MailgunErrors();

  private MailgunErrors() {}

  /** Returns whether errors at a request path have this format. */
  public static boolean covers(String path) {
    return Stream.of("/v3/", "/v4/", "/v5/").anyMatch(path::startsWith);
  }

  @Override
  public MediaType mediaType() {
    return MediaType.JSON_UTF_8;
  }

  @Override
  public Object document(ApiError error, String instance) {
    return Map.of(
        "message",
        error.status().equals(HttpStatus.UNAUTHORIZED)
            ? "authentication failed or missing; log in with the user api and an API key of Mailraft (mr_...). SES keys do not work here"
            : error.message());
  }

  @Override
  public boolean isPartialApi() {
    return true;
  }
}
