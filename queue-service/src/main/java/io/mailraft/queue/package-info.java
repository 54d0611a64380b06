/**
 * The replicated queue and its interface to the other parts of a node.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.queue.Queue} accepts new messages ({@link io.mailraft.queue.submit.Upload}),
 * passes claimed deliveries to the delivery engine, and reports their outcomes. The leaders of the
 * Raft groups can be on any node. {@link io.mailraft.queue.cluster.ClusterDocuments} reads and
 * replaces the cluster document, {@link io.mailraft.queue.query.QueueBrowser} lists the content of
 * the queue, and {@link io.mailraft.queue.operation.MessageOperations} applies an {@link
 * io.mailraft.queue.model.Operation} to the deliveries of one message.
 *
 * <p>{@code LeadershipPlacement} transfers groups away from nodes that drain or are sick, and
 * balances the shards. {@link io.mailraft.queue.cluster.Drains} drains nodes.
 *
 * <p>This package and the services below it are the module {@code queue-service}. The state
 * machines and the way of a message through them are in {@code queue-raft}.
 *
 * <pre>
 * listener -> Upload -> LeaderClient -> (PeerClient) -> Raft group of the leader -> log
 *          -> ShardStateMachine on every replica
 * delivery engine <- ClaimReceiver <- (PeerClient) <- ClaimScheduler of the leader
 * delivery engine -> OutcomeJournal, OutcomeReporter -> LeaderClient -> (PeerClient) -> leader
 * </pre>
 *
 * <h2>Invariants</h2>
 *
 * A commit returns only after a majority of the nodes has the message on disk (I1).
 *
 * <p>A record that {@link io.mailraft.queue.replica.LeaderClient} submits may be applied twice. All
 * these records are idempotent: messages and chunks by id, outcomes by the log index of their
 * claim, joins by incarnation, documents by token, and operations by the state that they produce.
 *
 * <p>A node keeps each claim until its outcome is confirmed. The leader returns claims to the queue
 * that their node does not have.
 *
 * <h2>Threads</h2>
 *
 * Uploads block their callers, which are virtual threads. One virtual thread per shard reads
 * claims, and another one reports outcomes. One platform thread renews the node's lease, and
 * another one is the timer for retries.
 *
 * <h2>Failure</h2>
 *
 * After the loss of a leader, records are submitted to the next leader until the submit timeout. If
 * a replica fails, it reports the error once, and the process exits and keeps its files. The
 * journal preserves outcomes across restarts of the process (I6).
 *
 * <h2>Security</h2>
 *
 * {@link io.mailraft.queue.replica.LocalPeer} checks records from other nodes before they enter a
 * log. Except on loopback, the Raft port requires mutual TLS.
 */
@NullMarked
package io.mailraft.queue;

import org.jspecify.annotations.NullMarked;
