package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.config.value.HostPort;
import java.util.List;
import java.util.Set;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class JoinParsers {
  private JoinParsers() {}

  public static Object token(String text) {
    return JoinToken.parse(text);
  }

  public static String newToken() {
    ByteString bytes = ByteString.copyFrom(new byte[32]);
    return new JoinToken(bytes, bytes, List.of(new HostPort("192.0.2.1", 7100)), Set.of(), false)
        .text();
  }
}
