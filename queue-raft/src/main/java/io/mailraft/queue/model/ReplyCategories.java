package io.mailraft.queue.model;

import io.mailraft.api.log.ReplyCategory;
import java.util.Locale;

/** Names and stored forms of the categories of refusals. */
public final class ReplyCategories {
  private ReplyCategories() {}

  /** Returns the form in log records. */
  public static ReplyCategory stored(io.mailraft.config.receiver.ReplyCategory category) {
    return ReplyCategory.valueOf(category.name());
  }

  /** Returns the name in the API, like {@code mailbox_full}; empty if there is no refusal. */
  public static String name(ReplyCategory category) {
    return switch (category) {
      case REPLY_CATEGORY_UNSPECIFIED -> "";
      case UNRECOGNIZED -> "other";
      default -> category.name().toLowerCase(Locale.ROOT);
    };
  }
}
