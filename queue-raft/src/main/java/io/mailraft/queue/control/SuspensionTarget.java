package io.mailraft.queue.control;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a suspension stops.
 *
 * @param name name of the zone or account; domain as an A-label; MX host, or {@code *.} and a
 *     domain; address of the source
 */
public record SuspensionTarget(Kind kind, String name) implements Comparable<SuspensionTarget> {

  /** Kind of a target. */
  public enum Kind {
    ZONE,
    DOMAIN,
    RECEIVER,
    SOURCE,
    ACCOUNT;

    /** Returns the name of the kind in commands and texts. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the kind with a name; empty if there is none. */
    public static Optional<Kind> of(String text) {
      return Stream.of(values()).filter(kind -> kind.text().equals(text)).findFirst();
    }
  }

  /** Returns the key in the key-value store. */
  public String key() {
    return kind.text() + "/" + name;
  }

  /** Returns the target with a key; empty if a newer version has written the key. */
  static Optional<SuspensionTarget> ofKey(String key) {
    int slash = key.indexOf('/');
    return slash < 0
        ? Optional.empty()
        : Kind.of(key.substring(0, slash))
            .map(kind -> new SuspensionTarget(kind, key.substring(slash + 1)));
  }

  /** Orders by kind and name. This also keeps hash maps fast if names have the same hash (I13). */
  @Override
  public int compareTo(SuspensionTarget other) {
    return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
  }

  @Override
  public String toString() {
    return kind.text() + " " + name;
  }
}
