/**
 * Events about the use of quotas.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.feedback.quota.QuotaMonitor} raises cluster events, which reach the event
 * stream and webhooks. The quotas themselves are part of the queue.
 *
 * <h2>Failure</h2>
 *
 * An event that cannot be stored is raised after a later decision in the same window. If the leader
 * fails while it raises an event, the event can be repeated.
 *
 * <h2>Known limits</h2>
 *
 * At most 100 events per minute.
 */
@NullMarked
package io.mailraft.feedback.quota;

import org.jspecify.annotations.NullMarked;
