/**
 * Suppression list: addresses and domains to which no mail is sent.
 *
 * <p>{@link io.mailraft.policy.suppression.SuppressionList} has the entries, which are in the
 * replicated key-value store and not in memory. {@link
 * io.mailraft.policy.suppression.SuppressionFilter} ends the deliveries to suppressed recipients
 * when this node claims them.
 */
@NullMarked
package io.mailraft.policy.suppression;

import org.jspecify.annotations.NullMarked;
