package io.mailraft.admin.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpStatusException;
import io.mailraft.runtime.memory.HeapReservation;
import java.util.function.Consumer;

/**
 * Limit of the depth and the number of values of a JSON body, which is checked while the body
 * arrives. The libraries build a tree of the whole body, in which a value of three bytes needs a
 * hundred. Belongs to the event loop of the request.
 */
final class JsonBodyLimit implements Consumer<HttpData> {
  private static final int DEPTH_MAX = 32;
  private static final int VALUES_MAX = 100_000;
  private static final int HEAP_PER_VALUE = 128;

  private final HeapReservation memory;
  private boolean inString;
  private boolean escaped;
  private int depth;
  private int values;

  JsonBodyLimit(HeapReservation memory) {
    this.memory = memory;
  }

  /**
   * Counts the next piece of the body.
   *
   * @throws HttpStatusException if a limit is exceeded
   */
  @Override
  public void accept(HttpData piece) {
    int before = values;
    for (byte b : piece.array()) {
      count(b);
    }
    switch (memory.take((long) (values - before) * HEAP_PER_VALUE)) {
      case TAKEN -> {}
      case NOT_NOW -> throw HttpStatusException.of(HttpStatus.SERVICE_UNAVAILABLE);
      case NEVER -> throw invalid("the body has too many values for the memory of this node");
    }
  }

  private void count(byte b) {
    if (b == 0) {
      // The parser would take the body as UTF-16 or UTF-32, in which this class finds no structure.
      throw invalid("the body contains a NUL byte; use UTF-8");
    } else if (inString) {
      inString = escaped || b != '"';
      escaped = !escaped && b == '\\';
    } else if (b == '"') {
      inString = true;
    } else if (b == ']' || b == '}') {
      depth--;
    } else if (b == '[' || b == '{' || b == ',') {
      if (b != ',' && ++depth > DEPTH_MAX) {
        throw invalid("the body has more than " + DEPTH_MAX + " levels of nesting");
      }
      if (++values > VALUES_MAX) {
        throw invalid("the body has more than " + VALUES_MAX + " values");
      }
    }
  }

  private static HttpStatusException invalid(String problem) {
    return HttpStatusException.of(HttpStatus.BAD_REQUEST, new IllegalArgumentException(problem));
  }
}
