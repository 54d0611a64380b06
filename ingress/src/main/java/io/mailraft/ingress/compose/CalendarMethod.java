package io.mailraft.ingress.compose;

import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;

/** Reader of the property METHOD of a calendar (RFC 5545 3.7.2), in constant memory. */
final class CalendarMethod {
  /** Syntax of a method, such as REQUEST. */
  static final TextForm FORM = TextForm.of("A-Za-z0-9-", 1, 40);

  private static final int LINE_CHARS_MAX = 200;
  private static final int BLOCK_BYTES = 4 << 10;

  private CalendarMethod() {}

  /** Returns the method in upper case; empty if the calendar has no valid one. */
  static Optional<String> read(InputStream calendar) throws IOException {
    StringBuilder line = new StringBuilder();
    boolean afterLineEnd = false;
    byte[] block = new byte[BLOCK_BYTES];
    for (int count = calendar.read(block); count >= 0; count = calendar.read(block)) {
      for (int i = 0; i < count; i++) {
        char c = (char) Byte.toUnsignedInt(block[i]);
        boolean isLineEnd = c == '\r' || c == '\n';
        boolean isFold = afterLineEnd && (c == ' ' || c == '\t');
        if (afterLineEnd && !isLineEnd && !isFold) {
          Optional<String> method = of(line.toString());
          if (method.isPresent()) {
            return method;
          }
          line.setLength(0);
        }
        if (!isLineEnd && !isFold && line.length() < LINE_CHARS_MAX) {
          line.append(c);
        }
        afterLineEnd = isLineEnd;
      }
    }
    return of(line.toString());
  }

  private static Optional<String> of(String line) {
    if (!AsciiCase.startsWith(line, "method:") && !AsciiCase.startsWith(line, "method;")) {
      return Optional.empty();
    }
    return Optional.of(line.substring(line.lastIndexOf(':') + 1).strip())
        .filter(FORM::matches)
        .map(method -> method.toUpperCase(Locale.ROOT));
  }
}
