package io.mailraft.delivery.outcome;

import io.mailraft.config.zone.NextHopState;
import io.mailraft.delivery.Claim;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * Text of the deferrals of a delivery that a fixed next hop has refused with 5yz. The queue stores
 * the text, so the next attempt finds the host and the time of the first refusal there, on any
 * node. Later releases must still read these words.
 */
final class WaitingText {
  private static final String BEFORE_TIME = " (first refused ";
  private static final String AFTER_TIME = ")";

  /** Leaves room for the time in the 2 KiB of an outcome. */
  private static final int CHARS_MAX = 1_950;

  private WaitingText() {}

  /** Returns the text for a refusal. */
  static String of(Claim claim, String host, String reply, Instant firstRefusal) {
    return withTime(beginning(claim, host) + reply, firstRefusal);
  }

  private static String beginning(Claim claim, String host) {
    return NextHopState.REFUSES_ALL
        + "Waiting for next hop "
        + host
        + " of zone "
        + claim.zone()
        + " to accept mail: ";
  }

  /** Returns the text of another deferral, with the time of an earlier refusal if there was one. */
  static String continued(Claim claim, String text) {
    return firstRefusal(claim).map(time -> withTime(text, time)).orElse(text);
  }

  private static String withTime(String text, Instant firstRefusal) {
    return text.substring(0, Math.min(text.length(), CHARS_MAX))
        + BEFORE_TIME
        + firstRefusal
        + AFTER_TIME;
  }

  /** Returns whether this host has refused the previous attempt of a delivery, in the same zone. */
  static boolean wasRefusedBy(Claim claim, String host) {
    return claim.lastReply().startsWith(beginning(claim, host));
  }

  /** Returns when a fixed next hop first refused a delivery; empty if none has. */
  static Optional<Instant> firstRefusal(Claim claim) {
    String text = claim.lastReply();
    int start = text.lastIndexOf(BEFORE_TIME);
    if (start < 0 || !text.endsWith(AFTER_TIME)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          Instant.parse(
              text.substring(start + BEFORE_TIME.length(), text.length() - AFTER_TIME.length())));
    } catch (DateTimeParseException _) {
      return Optional.empty(); // These are the words of a host.
    }
  }
}
