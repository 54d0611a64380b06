package io.mailraft.queue.shard.row;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.Witness;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.runtime.text.AsciiCase;

/**
 * Kinds of events that can lead to a sanction. The order is part of the format.
 *
 * <p>Everybody who knows a return path can forge a report. Trusted evidence is a refusal that a
 * node has seen itself, a report of a reporter in {@code reports.trusted}, or a call of the API.
 * Each trusted event also counts for the kind without trust.
 */
public enum Evidence {
  COMPLAINT,
  BOUNCE,
  UNKNOWN_RECIPIENT,
  TRUSTED_COMPLAINT,
  TRUSTED_BOUNCE,
  TRUSTED_UNKNOWN_RECIPIENT,
  /** A temporary refusal that a node has seen itself. Only warm-ups count it. */
  DEFERRAL;

  /** Bits of the kinds that the rules for harmful senders count. */
  public static final int OF_SENDERS = 2 * TRUSTED_UNKNOWN_RECIPIENT.bit() - 1;

  /** Some providers ignore dots, so that one mailbox has many spellings. */
  private static final CharMatcher IGNORED = CharMatcher.anyOf(".\"\\");

  /** Returns the bit of this kind in {@link Witness#getKinds}. */
  @SuppressWarnings("EnumOrdinal") // The order is part of the format.
  public int bit() {
    return 1 << ordinal();
  }

  /** Returns whether the event of a witness is of this kind. */
  public boolean isIn(Witness witness) {
    return (witness.getKinds() & bit()) != 0;
  }

  /** Returns the number of events of this kind, including repeated ones of a mailbox. */
  public long events(Counts counts) {
    return switch (this) {
      case COMPLAINT -> counts.get(Counter.COMPLAINED);
      case BOUNCE -> counts.get(Counter.BOUNCED);
      case UNKNOWN_RECIPIENT -> counts.refusals(true, ReplyCategory.RECIPIENT_UNKNOWN);
      case DEFERRAL -> counts.get(Counter.DEFERRED);
      case TRUSTED_COMPLAINT -> counts.get(Counts.Trusted.COMPLAINTS);
      case TRUSTED_BOUNCE -> counts.get(Counts.Trusted.BOUNCES);
      case TRUSTED_UNKNOWN_RECIPIENT -> counts.get(Counts.Trusted.UNKNOWN_RECIPIENTS);
    };
  }

  /**
   * Returns a hash of the mailbox of a delivery. It ignores the case of ASCII letters, the part
   * from "+" on (RFC 5233), dots, and quoting.
   */
  public static int mailbox(StoredDelivery delivery) {
    String address = delivery.getAddress();
    int at = address.lastIndexOf('@');
    int plus = address.indexOf('+', 1);
    String local = address.substring(0, plus > 0 && plus < at ? plus : Math.max(0, at));
    return Hashing.sha256()
        .hashString(AsciiCase.lower(IGNORED.removeFrom(local)) + '@' + delivery.getDomain(), UTF_8)
        .asInt();
  }
}
