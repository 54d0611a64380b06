package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;

/**
 * Hold of a restored delivery, which may have been delivered after the backup. A tag selects such
 * deliveries for their release.
 *
 * <p>The tag follows from the reason of the hold. Stored tags would not do: they belong to a whole
 * message, outlast the release, and reach statistics, webhooks and the field Feedback-ID.
 */
public final class RestoreHold {
  private static final String TAG = "restored";

  /** Tag of deliveries that were already held at the time of the backup. */
  private static final String HELD_BEFORE_TAG = "restored-held";

  private static final String REASON = "restored from the backup of ";
  private static final String BEFORE = "; before, ";

  private RestoreHold() {}

  /**
   * Returns the reason of the hold.
   *
   * @param before reason of the hold in the backup; empty if there was none
   */
  public static String reason(Instant backup, String before) {
    return REASON
        + backup.truncatedTo(ChronoUnit.SECONDS)
        + (before.isEmpty() ? "" : BEFORE + before);
  }

  /** Returns the time at which a message was accepted, also if that was before a restore. */
  public static long acceptedMillis(StoredMessage message) {
    return message.getEnvelope().getCounted()
        ? message.getEnvelope().getAcceptedMillis()
        : message.getStampMillis();
  }

  /** Returns whether a tag can come from the hold, so that the search index lacks it. */
  public static boolean isTag(String tag) {
    return AsciiCase.equal(tag, TAG) || AsciiCase.equal(tag, HELD_BEFORE_TAG);
  }

  /** Returns the tags by which a delivery is selected. */
  public static List<String> tags(Envelope envelope, StoredDelivery delivery) {
    String reason = delivery.getHeldReason();
    if (delivery.getState() != DeliveryState.HELD || !reason.startsWith(REASON)) {
      return envelope.getTagsList();
    }
    return Stream.concat(
            envelope.getTagsList().stream().filter(tag -> !isTag(tag)),
            Stream.of(reason.contains(BEFORE) ? HELD_BEFORE_TAG : TAG))
        .toList();
  }
}
