package io.mailraft.feedback.unsubscribe;

import io.mailraft.queue.model.MessageId;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class UnsubscribeParsers {
  private static final byte[] KEY = new byte[32];

  private UnsubscribeParsers() {}

  public static Object token(String text) {
    return UnsubscribeToken.open(text, KEY);
  }

  public static String sealedToken() {
    return new UnsubscribeToken(
            1, new MessageId(1, 0), 1, true, "shop", "news", "a@example.com", "example.org")
        .seal(KEY);
  }
}
