package io.mailraft.admin;

/** Checks of the texts that are stored with a change. They throw IllegalArgumentException. */
final class RequestTexts {
  private static final int AUTHOR_CHARS_MAX = 200;
  private static final int REASON_CHARS_MAX = 700;

  private RequestTexts() {}

  /** Checks the author and the reason of a change. */
  static void check(String author, String reason) {
    checkAuthor(author);
    checkText("reason", reason, REASON_CHARS_MAX);
  }

  static void checkAuthor(String author) {
    checkText("author", author, AUTHOR_CHARS_MAX);
  }

  /** Checks a text that is stored with a change. */
  static void checkText(String field, String text, int max) {
    if (text.isBlank() || text.length() > max) {
      throw new IllegalArgumentException(
          "%s: %d characters; expected 1 to %d".formatted(field, text.length(), max));
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(field + ": must not contain control characters");
    }
  }
}
