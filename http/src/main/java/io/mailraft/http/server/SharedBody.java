package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import java.util.ArrayList;
import java.util.List;

/**
 * Body that many responses share (I13). The server copies what it gets at once, and keeps the copy
 * until the client reads. It therefore gets one small piece after the other.
 */
public final class SharedBody {
  private static final int PIECE_BYTES = 8 << 10;

  private final List<HttpData> pieces = new ArrayList<>();
  private final int length;

  /** Copies the bytes. */
  public SharedBody(byte[] bytes) {
    length = bytes.length;
    for (int start = 0; start < length; start += PIECE_BYTES) {
      pieces.add(HttpData.copyOf(bytes, start, Math.min(PIECE_BYTES, length - start)));
    }
  }

  /** Returns the number of bytes. */
  public int length() {
    return length;
  }

  /** Returns a response with this body. */
  public HttpResponse response(ResponseHeaders headers) {
    List<HttpObject> parts = new ArrayList<>(pieces.size() + 1);
    parts.add(headers.toBuilder().contentLength(length).build());
    parts.addAll(pieces);
    return HttpResponse.of(parts.toArray(HttpObject[]::new));
  }
}
