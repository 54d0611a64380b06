/**
 * Webhooks: events are sent to the HTTP endpoints of the operator and of accounts.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.events.webhook.WebhookSenders} starts a {@link
 * io.mailraft.events.webhook.WebhookSender} for each endpoint on the leader of the control group.
 * The sender gets batches of events from {@link io.mailraft.events.webhook.EventBatchReader} and
 * passes them to {@link io.mailraft.events.webhook.WebhookClient}.
 *
 * <h2>Invariants</h2>
 *
 * An endpoint gets each matching event at least once, and the events of a message in their order. A
 * failure of the leader repeats at most one batch, with the same ids. Senders do not wait for each
 * other.
 *
 * <h2>Failure</h2>
 *
 * A failed batch is sent again until the endpoint accepts it. The state of the endpoint, with the
 * time of the next attempt, is replicated. An event that the endpoint refuses while it accepts
 * others is set aside. An endpoint of an account loses events that have waited too long, and gets
 * the event {@code gap}.
 *
 * <h2>Security</h2>
 *
 * Requests are signed. An endpoint can belong to a customer, so its address is checked after the
 * DNS lookup, the connection goes to the checked address, and redirects are not followed.
 *
 * <h2>Known limits</h2>
 *
 * Senders share one reader of the event stream, but a sender that is far behind reads the database
 * itself. A batch is sent after the one before it was accepted, so the throughput of an endpoint
 * depends on its response time.
 */
@NullMarked
package io.mailraft.events.webhook;

import org.jspecify.annotations.NullMarked;
