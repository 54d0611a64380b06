package io.mailraft.node.parsers;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Form of an input that can have any size. Text between « and » is repeated, and № in it stands for
 * the number of the repetition. For example, {@code «(»«)»} is nesting, and {@code «a№,»} is a list
 * of distinct elements. All other text is taken as it is, in UTF-8.
 */
record Shape(String text) {
  /** Returns how often the repeated parts fit into an input of a size. All occur equally often. */
  int timesIn(int bytes) {
    int fixed = repeated(0).length;
    int step = repeated(1).length - fixed;
    return step == 0 ? bytes : Math.max(0, bytes - fixed) / step;
  }

  byte[] repeated(int times) {
    StringBuilder input = new StringBuilder();
    int position = 0;
    while (true) {
      int start = text.indexOf('«', position);
      int end = start < 0 ? -1 : text.indexOf('»', start);
      if (end < 0) {
        return input.append(text, position, text.length()).toString().getBytes(UTF_8);
      }
      input.append(text, position, start);
      String part = text.substring(start + 1, end);
      if (part.indexOf('№') < 0) {
        input.repeat(part, times);
      } else {
        for (int i = 0; i < times; i++) {
          // All numbers have four digits.
          input.append(part.replace("№", Integer.toString(36 * 36 * 36 + i, 36)));
        }
      }
      position = end + 1;
    }
  }

  @Override
  public String toString() {
    return text.replace("\r", "\\r").replace("\n", "\\n").replace("\t", "\\t").replace("\0", "\\0");
  }
}
