/**
 * HTTP API of ZoneMTA, with the paths and fields of its documentation. {@code
 * docs/send/zonemta-api.md} has an example of each call.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.http.zonemta.ZoneMtaApi} registers the calls. {@link
 * io.mailraft.ingress.http.zonemta.SendEndpoint} and {@link
 * io.mailraft.ingress.http.zonemta.SendRawEndpoint} accept mail; {@link
 * io.mailraft.ingress.http.zonemta.CounterEndpoints}, {@link
 * io.mailraft.ingress.http.zonemta.QueuedEndpoint}, {@link
 * io.mailraft.ingress.http.zonemta.MessageEndpoint} and {@link
 * io.mailraft.ingress.http.zonemta.FetchEndpoint} show the queue; {@link
 * io.mailraft.ingress.http.zonemta.DeliveryOperationEndpoints} cancel or retry deliveries.
 *
 * <h2>Invariants</h2>
 *
 * A success reply to a message follows its commit (I1); after any other reply, nothing of the
 * message is visible (I3). Each node answers for the whole cluster from its own replicas.
 *
 * <h2>Failure</h2>
 *
 * See {@link io.mailraft.http.server.BlockingCalls}. Until the node accepts mail, every call gets
 * 503.
 *
 * <h2>Security</h2>
 *
 * Bodies need a media type that a web page cannot send to another site without permission. Accounts
 * see their own messages only ({@link io.mailraft.ingress.http.submission.QueueAccess}).
 *
 * <h2>Known limits</h2>
 *
 * A page of a list is not a snapshot: the queue changes between two pages.
 */
@NullMarked
package io.mailraft.ingress.http.zonemta;

import org.jspecify.annotations.NullMarked;
