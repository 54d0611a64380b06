package io.mailraft.policy.suppression;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.SuppressionFileReader;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.ListNames;
import io.mailraft.queue.model.SuppressedAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class SuppressionParsers {
  private SuppressionParsers() {}

  public static Object csv(String text) throws IOException {
    try (SuppressionFileReader reader =
        new SuppressionFileReader(
            new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)),
            Suppression.getDefaultInstance(),
            Dates::exportedMillis,
            ListNames::ofTag)) {
      return reader.next(Integer.MAX_VALUE).stream()
          .map(line -> SuppressedAddress.of(line.entry().getAddress()))
          .toList();
    }
  }
}
