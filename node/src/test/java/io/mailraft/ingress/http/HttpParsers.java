package io.mailraft.ingress.http;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.connection.FramingCheck;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Optional;
import java.util.Set;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class HttpParsers {

  private static final int PIECE_BYTES = 8;

  private HttpParsers() {}

  /** Passes the bytes in small pieces, as a slow client does. */
  public static boolean framing(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel(new FramingCheck(() -> true));
    for (int i = 0; i < input.length; i += PIECE_BYTES) {
      channel.writeInbound(
          Unpooled.copiedBuffer(input, i, Math.min(PIECE_BYTES, input.length - i)));
    }
    return channel.finishAndReleaseAll();
  }

  public static Object hostAndOrigin(String value) throws Exception {
    if (value.chars().anyMatch(Character::isISOControl)) {
      return false; // The HTTP server refuses such a field.
    }
    HttpRequest request = HttpRequest.of(RequestHeaders.of(HttpMethod.GET, "/", "origin", value));
    new OriginCheck(Set.of())
        .serve((_, _) -> HttpResponse.of(200), ServiceRequestContext.of(request), request)
        .abort();
    return HostFieldCheck.isLocal(Optional.of(value), Set.of());
  }
}
