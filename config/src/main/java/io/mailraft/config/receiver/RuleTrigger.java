package io.mailraft.config.receiver;

import io.mailraft.config.value.DocumentName;
import java.util.List;
import java.util.stream.Stream;

/** Value of {@code when} in a rule of {@code automation}. */
public sealed interface RuleTrigger extends DocumentName permits ReplyCategory, Outage {
  /** Returns all values. */
  static List<RuleTrigger> all() {
    return Stream.<RuleTrigger>concat(Stream.of(ReplyCategory.values()), Stream.of(Outage.values()))
        .toList();
  }
}
