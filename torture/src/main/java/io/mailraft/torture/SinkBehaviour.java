package io.mailraft.torture;

import io.mailraft.demo.SinkAction;
import java.time.Duration;
import java.util.function.IntSupplier;

/**
 * Behaviour of the sink for a delivery, as a pure function of its ids and the number of the
 * attempt. Most deliveries are accepted at the first attempt. A permanent rejection is repeated at
 * every attempt, so that each delivery has one correct final state.
 */
final class SinkBehaviour {
  private static final int BUCKETS = 1000;

  private SinkBehaviour() {}

  /**
   * Returns the action at RCPT for one recipient.
   *
   * @param attempt number of the attempt, from 1; called at most once, and only if the action
   *     depends on it
   */
  static SinkAction recipient(String id, String recipient, IntSupplier attempt) {
    int bucket = bucket(id + " " + recipient);
    if (bucket < 40) {
      return SinkAction.reply("550 5.1.1 No such recipient");
    }
    if (bucket < 80 && attempt.getAsInt() <= 1 + bucket % 2) {
      return SinkAction.reply("450 4.2.1 Mailbox temporarily unavailable");
    }
    return SinkAction.PROCEED;
  }

  /**
   * Returns the action at the final dot, for all recipients of the transaction.
   *
   * @param attempt as for {@link #recipient}
   */
  static SinkAction dot(String id, IntSupplier attempt) {
    int bucket = bucket(id);
    if (bucket < 20) {
      // Only a reason that clearly concerns the message bounces at once.
      return SinkAction.reply("552 5.3.4 Message too large");
    }
    if (bucket >= 132 || attempt.getAsInt() > 1) {
      return SinkAction.PROCEED;
    }
    if (bucket < 50) {
      return SinkAction.CLOSE;
    }
    if (bucket < 80) {
      return SinkAction.TAKE_THEN_CLOSE;
    }
    if (bucket < 110) {
      return SinkAction.reply("451 4.3.0 Temporary failure");
    }
    if (bucket < 130) {
      return SinkAction.trickle("250 2.0.0 Accepted late", Duration.ofMillis(20));
    }
    return SinkAction.HANG;
  }

  /**
   * Returns the delay before the sink reads the content. Because of it, some attempts are always in
   * progress.
   */
  static Duration beforeContent(String id) {
    int bucket = bucket("data " + id);
    return bucket < 150 ? Duration.ofMillis(4L * bucket) : Duration.ZERO;
  }

  /**
   * Returns a hash bucket from 0 to 999. The ids differ by one digit only, so the hash must mix
   * well.
   */
  private static int bucket(String text) {
    long hash = 0xCBF29CE484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001B3L;
    }
    hash = (hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) Long.remainderUnsigned(hash ^ (hash >>> 29), BUCKETS);
  }
}
