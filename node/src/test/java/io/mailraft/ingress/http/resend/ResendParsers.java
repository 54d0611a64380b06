package io.mailraft.ingress.http.resend;

import io.mailraft.ingress.http.v1.BatchParsers;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ResendParsers {
  private ResendParsers() {}

  public static Object email(byte[] json) throws IOException {
    return BatchParsers.options(
        json, reader -> new ResendFields(reader, InstantSource.fixed(Instant.EPOCH)));
  }
}
