package io.mailraft.delivery.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class TlsParsers {
  private TlsParsers() {}

  public static Object stsRecord(String text) {
    return StsPolicy.id(text);
  }

  /** Takes each line as a record: three digits for usage, selector and matching type, then data. */
  public static boolean tlsa(String lines) {
    return !TlsaData.usable(
            lines
                .lines()
                .filter(line -> line.length() > 3)
                .map(line ->
                    new TlsaData(
                        line.charAt(0) - '0',
                        line.charAt(1) - '0',
                        line.charAt(2) - '0',
                        line.substring(3).getBytes(UTF_8)))
                .toList())
        .isEmpty();
  }

  public static Object stsResponse(byte[] response) throws IOException {
    return StsResponseReader.body(new ByteArrayInputStream(response));
  }
}
