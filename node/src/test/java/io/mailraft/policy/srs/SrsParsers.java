package io.mailraft.policy.srs;

import java.time.Instant;
import java.util.List;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class SrsParsers {

  private static final byte[] KEY = new byte[32];

  private SrsParsers() {}

  public static Object address(String localPart) {
    SrsAddress.reverse(localPart, List.of(KEY), true, Instant.EPOCH);
    SrsAddress.forward(localPart + "@example.com", KEY, Instant.EPOCH);
    return SrsAddress.isSrs(localPart);
  }
}
