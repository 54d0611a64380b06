package io.mailraft.queue.statistics;

import com.google.common.base.CharMatcher;
import io.mailraft.api.stored.Tally;
import io.mailraft.queue.shard.row.EventRow;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Properties by which one table of the statistics counts: none, one, or the receiver and another
 * one.
 *
 * @param properties the receiver first
 * @param part number of a part of the view of accounts, which has the accounts with this hash;
 *     empty for a whole view
 */
record View(List<Property> properties, OptionalInt part) {
  /** Number of values in which the accounts of an hour or day are stored. */
  private static final int ACCOUNT_PARTS = 16;

  static final View TOTAL = new View(List.of());

  /** All views. The total is last. */
  static final List<View> ALL =
      Stream.of(
              Stream.of(Property.values()).map(View::of),
              Stream.of(Property.values())
                  .filter(property -> property != Property.RECEIVER)
                  .map(property -> new View(List.of(Property.RECEIVER, property))),
              Stream.of(TOTAL))
          .flatMap(views -> views)
          .toList();

  /** Views and parts that have entries of their own. The parts are first, the total is last. */
  static final List<View> STORED = ALL.stream().flatMap(view -> view.parts().stream()).toList();

  private static final char SEPARATOR = '\0';
  private static final CharMatcher CONTROL = CharMatcher.inRange('\0', '\037');

  private View(List<Property> properties) {
    this(properties, OptionalInt.empty());
  }

  static View of(Property property) {
    return new View(List.of(property));
  }

  /**
   * Returns the view with exactly these properties.
   *
   * @throws IllegalArgumentException if there is none
   */
  static View of(Set<Property> wanted) {
    return ALL.stream()
        .filter(view -> wanted.equals(Set.copyOf(view.properties)))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "the statistics do not combine "
                    + wanted.stream()
                        .sorted()
                        .map(Property::id)
                        .collect(Collectors.joining(" and "))
                    + "; use one property, or the receiver and one other"));
  }

  /** Returns the parts in which this view is stored, or only this view. */
  List<View> parts() {
    return part.isEmpty() && properties.equals(List.of(Property.ACCOUNT))
        ? IntStream.range(0, ACCOUNT_PARTS)
            .mapToObj(number -> new View(properties, OptionalInt.of(number)))
            .toList()
        : List.of(this);
  }

  /** Returns the part with the rows of the account with an id, or else this view. */
  View partOf(String account) {
    return parts().stream().filter(view -> view.contains(account)).findFirst().orElseThrow();
  }

  private boolean contains(String account) {
    return part.isEmpty()
        || Math.floorMod(EventRow.hash(account), ACCOUNT_PARTS) == part.getAsInt();
  }

  /** Returns the start of the keys of this view. */
  String prefix() {
    String end = part.isEmpty() ? "/" : "." + part.getAsInt() + "/";
    return properties.isEmpty()
        ? "total/"
        : properties.stream().map(Property::id).collect(Collectors.joining("+", "", end));
  }

  /** Returns the limit of a stored value. */
  int bytesMax() {
    return 1024
        * switch (properties.size()) {
          case 0 -> 8;
          case 1 -> properties.getFirst().kibMax;
          default -> properties.getLast().combinedKibMax;
        };
  }

  /** Returns whether the properties are known when a message is accepted. */
  boolean countsAcceptance() {
    return !properties.contains(Property.RECEIVER) && !properties.contains(Property.SOURCE);
  }

  /** Returns the names of the rows in which some deliveries count. */
  List<String> names(Tally tally) {
    if (properties.isEmpty()) {
      return List.of("");
    }
    if (!contains(tally.getAccount())) {
      return List.of();
    }
    String start = properties.size() == 1 ? "" : printable(tally.getReceiver()) + SEPARATOR;
    return properties.getLast().values(tally).stream()
        .map(value -> start + printable(value))
        .toList();
  }

  /** Control characters separate the parts of a name, and mark the row of rare values. */
  private static String printable(String value) {
    return CONTROL.replaceFrom(value, '?');
  }

  /** Returns the value of a property in the name of a row. */
  String value(String name, Property property) {
    int separator = name.indexOf(SEPARATOR);
    if (separator < 0) {
      return name;
    }
    return property == Property.RECEIVER
        ? name.substring(0, separator)
        : name.substring(separator + 1);
  }
}
