package io.mailraft.runtime.flow;

import com.google.common.base.Ascii;
import java.util.Arrays;
import java.util.Optional;

/** Priority of a delivery, the highest first. */
public enum Priority {
  HIGH,
  NORMAL,
  LOW;

  /** Returns the priority with a name, in any case; empty if there is none. */
  public static Optional<Priority> find(String name) {
    return Arrays.stream(values())
        .filter(one -> Ascii.equalsIgnoreCase(one.name(), name))
        .findFirst();
  }

  /**
   * Returns the priority with a name, in any case.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Priority parse(String name) {
    return find(name)
        .orElseThrow(
            () -> new IllegalArgumentException("unknown priority; expected high, normal or low"));
  }

  /** Returns the name in APIs and commands, like {@code high}. */
  public String text() {
    return Ascii.toLowerCase(name());
  }
}
