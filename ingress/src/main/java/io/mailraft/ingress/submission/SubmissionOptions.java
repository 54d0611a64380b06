package io.mailraft.ingress.submission;

import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.flow.Priority;
import java.util.List;
import java.util.Optional;

/**
 * Options of a submission that are not part of the message.
 *
 * @param tags labels for searches
 * @param metadata JSON object with data of the client; empty if none
 * @param sendAtMillis Unix time of the first attempt, in milliseconds; 0 for at once
 * @param deliverByMillis Unix time after which the message is not delivered any more, in
 *     milliseconds; 0 for no limit
 * @param zone zone that the client has selected
 * @param key idempotency key of the request
 * @param priority priority in the queue
 * @param unsubscribeList list from which the recipients can unsubscribe (RFC 8058)
 * @param notifiesSender whether the sender gets the configured notifications, such as bounces
 */
public record SubmissionOptions(
    List<String> tags,
    String metadata,
    long sendAtMillis,
    long deliverByMillis,
    Optional<String> zone,
    Optional<RequestKey> key,
    Optional<Priority> priority,
    Optional<String> unsubscribeList,
    boolean notifiesSender) {

  /** Maximum number of tags of a message. */
  public static final int TAGS_MAX = 16;

  /** Maximum length of a tag, in characters. */
  public static final int TAG_CHARS_MAX = 64;

  /** Maximum length of the metadata, in bytes. */
  public static final int METADATA_BYTES_MAX = 4 << 10;

  /** No options. */
  public static final SubmissionOptions NONE =
      new SubmissionOptions(List.of(), "", 0, 0, Optional.empty(), Optional.empty());

  public SubmissionOptions {
    tags = List.copyOf(tags);
  }

  /** Creates options without a priority and a list. */
  public SubmissionOptions(
      List<String> tags,
      String metadata,
      long sendAtMillis,
      long deliverByMillis,
      Optional<String> zone,
      Optional<RequestKey> key) {
    this(
        tags,
        metadata,
        sendAtMillis,
        deliverByMillis,
        zone,
        key,
        Optional.empty(),
        Optional.empty(),
        true);
  }

  /** Returns these options for a client that expects failures only as events. */
  public SubmissionOptions withoutNotifications() {
    return new SubmissionOptions(
        tags, metadata, sendAtMillis, deliverByMillis, zone, key, priority, unsubscribeList, false);
  }
}
