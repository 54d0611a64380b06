package io.mailraft.policy.milter;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class MilterParsers {
  private MilterParsers() {}

  public static Object reply(String text) {
    return MilterReply.parse(text);
  }
}
