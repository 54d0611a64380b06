package io.mailraft.runtime.flow;

/** Mail of one sender with one priority. */
public record Flow(Sender sender, Priority priority) implements Comparable<Flow> {
  /** Flow of mail of which nothing is known. */
  public static final Flow DEFAULT = new Flow(Sender.NONE, Priority.NORMAL);

  /**
   * Parses the result of {@link #text}. Accepts any text, because a record of the log must never
   * make its apply fail (I8).
   */
  public static Flow parse(String text) {
    if (text.isEmpty()) {
      return DEFAULT;
    }
    Priority priority =
        switch (text.charAt(0)) {
          case 'h' -> Priority.HIGH;

          case 'l' -> Priority.LOW;
          default -> Priority.NORMAL;
        };
    return new Flow(Sender.parse(text.substring(1)), priority);
  }

  /** Returns the stored form; empty for {@link #DEFAULT}. */
  public String text() {
    return equals(DEFAULT)
        ? ""
        : switch (priority) {
              case HIGH -> 'h';
              case NORMAL -> 'n';
              case LOW -> 'l';
            }
            + sender.text();
  }

  /** Keeps hash tables fast if a sender chooses names with the same hash. */
  @Override
  public int compareTo(Flow other) {
    return text().compareTo(other.text());
  }
}
