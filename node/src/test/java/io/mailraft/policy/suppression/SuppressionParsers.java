package io.mailraft.policy.suppression;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.SuppressionCsvReader;
import io.mailraft.config.value.Dates;
import java.io.IOException;
import java.io.StringReader;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class SuppressionParsers {
  private SuppressionParsers() {}

  public static Object csv(String text) throws IOException {
    try (SuppressionCsvReader reader =
        new SuppressionCsvReader(
            new StringReader(text), Suppression.getDefaultInstance(), Dates::exportedMillis)) {
      return reader.next(Integer.MAX_VALUE).stream()
          .map(line -> SuppressedAddress.of(line.entry().getAddress()))
          .toList();
    }
  }
}
