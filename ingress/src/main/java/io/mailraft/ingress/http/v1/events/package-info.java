/**
 * HTTP API for message status, timelines, search and the event stream.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.http.v1.events.EventsApi} registers the calls. {@link
 * io.mailraft.ingress.http.v1.events.MessageEndpoints} answers those about messages, {@link
 * io.mailraft.ingress.http.v1.events.EventStreamEndpoint} the stream of events.
 *
 * <h2>Invariants</h2>
 *
 * Each node answers for the whole cluster from its own replicas. A client that resumes a stream by
 * id, at any node, misses and repeats nothing while the events are kept. If events are missing, the
 * stream says so with an event named {@code gap}.
 *
 * <h2>Failure</h2>
 *
 * A stream is closed if its client reads nothing for the stall time of the listener. Streams end
 * first when the node stops.
 *
 * <h2>Security</h2>
 *
 * Accounts see their own messages only. Message content is never shown.
 *
 * <h2>Known limits</h2>
 *
 * At most 100 streams at a time. A node that lags behind shows what it has applied.
 */
@NullMarked
package io.mailraft.ingress.http.v1.events;

import org.jspecify.annotations.NullMarked;
