package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.Timers;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.schedule.claim.LimitedDomainMemory;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.delivery.smtp.SmtpTransaction;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * Resources that all zones of an engine share. All are thread-safe.
 *
 * @param ownSources addresses for zones without a pool
 * @param receivers settings for receivers where the cluster document has none
 * @param clock time of day
 * @param helo this node's name in EHLO, for sources without a name of their own
 */
public record EngineResources(
    Connector connector,
    Timers timers,
    RandomGenerator random,
    DefaultSources ownSources,
    SmtpTransaction.Context transactionContext,
    OutcomeRecorder recorder,
    DeliveryMetrics metrics,
    SendPermitQueues permitQueues,
    ConnectionLimits connectionLimits,
    SourceHealthCache healthCache,
    Reachability reachability,
    LimitedDomainMemory limitedDomains,
    ClaimDemandListener demand,
    ReplyClassifier classifier,
    RefusalListener refusals,
    ReceiverSettings receivers,
    InstantSource clock,
    String helo) {}
