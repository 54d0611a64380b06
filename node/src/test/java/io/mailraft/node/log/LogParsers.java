package io.mailraft.node.log;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class LogParsers {
  private LogParsers() {}

  public static Object escape(String value) {
    StringBuilder line = new StringBuilder();
    LogEscaper.appendValue(line, value);
    return line;
  }
}
