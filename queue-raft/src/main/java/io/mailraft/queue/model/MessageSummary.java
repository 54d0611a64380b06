package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;
import java.util.OptionalLong;

/**
 * Metadata of a message, open or ended.
 *
 * @param id id of the message
 * @param envelope data that all deliveries of the message share. Fields that only delivery needs
 *     are missing after the message has ended
 * @param contentBytes size of header section and body together, in bytes
 * @param recipients number of deliveries, without blind copies
 * @param endedMillis end of the last delivery; empty while a delivery is open
 */
public record MessageSummary(
    MessageId id, Envelope envelope, long contentBytes, int recipients, OptionalLong endedMillis) {}
