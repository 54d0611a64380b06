package io.mailraft.queue.model;

import io.mailraft.api.stored.StoredDelivery;

/**
 * A delivery in a list of the queue.
 *
 * @param id id of the message
 * @param seq sequence number within the message, from 1
 * @param delivery stored row of the delivery
 * @param claimed whether a node has claimed the delivery
 */
public record ListedDelivery(MessageId id, int seq, StoredDelivery delivery, boolean claimed) {}
