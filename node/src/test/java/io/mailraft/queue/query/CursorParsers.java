package io.mailraft.queue.query;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class CursorParsers {
  private CursorParsers() {}

  public static Object listCursor(String text) {
    return ListCursor.parse(text);
  }
}
