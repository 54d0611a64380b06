package io.mailraft.ingress.submission;

import io.mailraft.queue.model.MessageId;

/**
 * Result of a submission that a majority of nodes has committed.
 *
 * @param id message id
 * @param recipients number of deliveries, without blind copies
 * @param bytes size of the message
 * @param repeated whether the request repeats an earlier one, whose message id this is
 */
public record AcceptedMessage(MessageId id, int recipients, long bytes, boolean repeated) {}
