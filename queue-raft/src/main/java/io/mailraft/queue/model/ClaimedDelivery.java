package io.mailraft.queue.model;

import io.mailraft.api.log.Others;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;

/**
 * A delivery that is assigned to this node.
 *
 * @param id its message
 * @param seq number of its recipient, from 1
 * @param epoch lease epoch under which it is claimed
 * @param message the stored row of the message
 * @param delivery the stored row of the delivery
 * @param ageMillis time since the message was due for delivery, by the clock of its shard. That
 *     clock never goes back and is the same for all nodes, so the age does not depend on the wall
 *     clocks of the accepting and the delivering node
 * @param uncountedMillis part of the age that does not count towards the expiry
 * @param others which other nodes may still attempt the delivery if this node returns the claim
 */
public record ClaimedDelivery(
    MessageId id,
    int seq,
    long epoch,
    StoredMessage message,
    StoredDelivery delivery,
    long ageMillis,
    long uncountedMillis,
    Others others) {}
