package io.mailraft.delivery.dns;

import org.xbill.DNS.Type;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class DnsParsers {
  private DnsParsers() {}

  public static Object screen(byte[] answer) {
    return AnswerScreen.screen(answer.clone(), Type.MX);
  }
}
