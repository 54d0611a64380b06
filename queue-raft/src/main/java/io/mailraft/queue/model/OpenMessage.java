package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;

/**
 * Metadata of a message that has open deliveries.
 *
 * @param id id of the message
 * @param envelope data that all deliveries of the message share
 * @param contentBytes size of header section and body together, in bytes
 * @param recipients number of deliveries, including ended ones, without blind copies
 */
public record OpenMessage(MessageId id, Envelope envelope, long contentBytes, int recipients) {}
