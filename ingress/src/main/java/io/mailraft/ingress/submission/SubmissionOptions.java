package io.mailraft.ingress.submission;

import io.mailraft.queue.model.RequestKey;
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
 */
public record SubmissionOptions(
    List<String> tags,
    String metadata,
    long sendAtMillis,
    long deliverByMillis,
    Optional<String> zone,
    Optional<RequestKey> key) {

  /** Maximum number of tags of a message. */
  public static final int TAGS_MAX = 16;

  /** Maximum length of a tag, in characters. */
  public static final int TAG_CHARS_MAX = 64;

  /** No options. */
  public static final SubmissionOptions NONE =
      new SubmissionOptions(List.of(), "", 0, 0, Optional.empty(), Optional.empty());

  public SubmissionOptions {
    tags = List.copyOf(tags);
  }
}
