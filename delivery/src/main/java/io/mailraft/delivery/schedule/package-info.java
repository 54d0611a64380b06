/**
 * The scheduler: which claim gets which connection, and when. docs/internals/scheduler.md explains
 * the algorithm.
 *
 * <p>Each zone is a state machine whose events enter through {@code ZoneEvents}. It reaches sockets
 * through a {@link io.mailraft.delivery.smtp.Connector}, and time through {@link
 * io.mailraft.delivery.Timers}. The classes are guarded by the lock of their zone, unless their
 * comment says that they are thread-safe.
 */
@NullMarked
package io.mailraft.delivery.schedule;

import org.jspecify.annotations.NullMarked;
