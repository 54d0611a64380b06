package io.mailraft.config.value;

import java.util.Locale;

/** Enum constant whose name in the cluster document has underscores, as in the API. */
public interface DocumentName {

  String name();

  /** Returns the name in the cluster document and in the API, like {@code mailbox_full}. */
  default String id() {
    return name().toLowerCase(Locale.ROOT);
  }
}
