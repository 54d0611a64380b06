package io.mailraft.delivery.engine;

import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.LeaseCheck;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.reply.RefusalListener;

/**
 * The interfaces through which the delivery engine uses the queue.
 *
 * @param contents reads the content of claimed messages
 * @param lease returns whether claims are still valid
 * @param outcomes receives one outcome for each claim
 * @param permits source of the right to send, for zones and sites with a rate
 * @param demand receives how many claims the engine can use
 * @param refusals receives the refusals of remote hosts
 * @param others nodes that can get the deliveries to which this node gets no answer
 */
public record QueueConnection(
    MessageContentReader contents,
    LeaseCheck lease,
    OutcomeSink outcomes,
    SendPermits permits,
    ClaimDemandListener demand,
    RefusalListener refusals,
    OtherNodes others) {}
