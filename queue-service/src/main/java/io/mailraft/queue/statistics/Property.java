package io.mailraft.queue.statistics;

import io.mailraft.api.stored.Tally;
import io.mailraft.config.value.EnumNames;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;

/** Property of deliveries by which the statistics count them. */
public enum Property {
  ACCOUNT(240, 128),
  SENDER_DOMAIN(96, 48),
  TAG(48, 32),
  ZONE(16, 24),
  SOURCE(24, 48),
  RECEIVER(48, 0);

  /**
   * Limits of the counts of an hour or day in KiB, alone and combined with the receiver. The limit
   * of accounts applies to each {@linkplain View#parts part}. The sum of all others must fit into
   * one write of the key-value store.
   */
  final int kibMax;

  final int combinedKibMax;

  Property(int kibMax, int combinedKibMax) {
    this.kibMax = kibMax;
    this.combinedKibMax = combinedKibMax;
  }

  /** Returns the name in the API, like {@code account}. */
  public String id() {
    return EnumNames.of(this);
  }

  /**
   * Returns the values of some deliveries. Only tags can be several; an empty text stands for none.
   */
  List<String> values(Tally tally) {
    return switch (this) {
      case ACCOUNT -> List.of(tally.getAccount());
      case SENDER_DOMAIN -> List.of(tally.getDomain());
      case TAG ->
          tally.getTagsCount() == 0
              ? List.of("")
              : tally.getTagsList().stream().map(AsciiCase::lower).distinct().toList();
      case ZONE -> List.of(tally.getZone());
      case SOURCE -> List.of(tally.getSource());
      case RECEIVER -> List.of(tally.getReceiver());
    };
  }
}
