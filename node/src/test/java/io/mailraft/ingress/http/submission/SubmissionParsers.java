package io.mailraft.ingress.http.submission;

import java.io.IOException;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class SubmissionParsers {
  private SubmissionParsers() {}

  public static boolean lineEnds(byte[] input) throws IOException {
    LineEndNormalizer normalizer = new LineEndNormalizer(1 << 20, (_, _, _) -> {});
    normalizer.write(input, 0, input.length);
    normalizer.end();
    return true;
  }
}
