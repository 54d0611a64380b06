package io.mailraft.http.connection;

import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.List;

/**
 * Limits of the parts of a request that the server parses into many objects, which stay in the heap
 * until the client has read the response (I13). They apply before the server sees the request.
 */
final class HeadLimits {
  /** Longer fields with media types are ignored. */
  private static final int MEDIA_TYPES_CHARS_MAX = 256;

  private static final int PARAMETERS_MAX = 200;
  private static final List<String> MEDIA_TYPE_FIELDS = List.of("accept", "content-type");

  /** The server answers 400 to a target without a leading slash. */
  private static final String INVALID_TARGET = "invalid";

  private HeadLimits() {}

  static void apply(HttpRequest request) {
    request.setUri(target(request.uri()));
    for (String name : MEDIA_TYPE_FIELDS) {
      if (isTooLong(request.headers().getAll(name))) {
        request.headers().remove(name);
      }
    }
  }

  static void apply(Http2Headers headers) {
    if (headers.path() != null) {
      headers.path(target(headers.path().toString()));
    }
    for (String name : MEDIA_TYPE_FIELDS) {
      if (isTooLong(headers.getAll(name))) {
        headers.remove(name);
      }
    }
  }

  private static boolean isTooLong(List<? extends CharSequence> values) {
    return values.stream().mapToInt(CharSequence::length).sum() > MEDIA_TYPES_CHARS_MAX;
  }

  private static String target(String target) {
    if (target.equals("*")) {
      return "/"; // The server would answer before the limit of open responses applies.
    }
    long separators = target.chars().filter(c -> c == '&' || c == ';').count();
    return separators < PARAMETERS_MAX ? target : INVALID_TARGET;
  }
}
