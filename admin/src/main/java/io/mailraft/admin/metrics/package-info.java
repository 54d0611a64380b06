/**
 * Metrics of a node, except those of delivery. {@code docs/reference/metrics.md} lists all of them.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.admin.metrics.AcceptMetrics} counts accepted messages, {@link
 * io.mailraft.admin.metrics.QueueMetrics} shows the queue by zone, {@link
 * io.mailraft.admin.metrics.RaftMetrics} each Raft group, and {@link
 * io.mailraft.admin.metrics.MemoryMetrics} the use of memory.
 *
 * <h2>Invariants</h2>
 *
 * Labels are names of zones, listeners and groups, or constants. They are never domains, addresses,
 * ids or users, which anyone can invent. Zones that are not in the cluster document are shown as
 * {@code other}.
 *
 * <h2>Threads</h2>
 *
 * Counting costs one addition on the thread that serves mail. Expensive gauges are recomputed at
 * most once a second.
 *
 * <h2>Failure</h2>
 *
 * A metric that fails is logged and does not affect mail.
 *
 * <h2>Security</h2>
 *
 * {@code /metrics} follows the access rules of the HTTP listener. It shows the names of zones and
 * listeners.
 *
 * <h2>Known limits</h2>
 *
 * Cached gauges can be one second old. The resident set size is available only on Linux.
 */
@NullMarked
package io.mailraft.admin.metrics;

import org.jspecify.annotations.NullMarked;
