/**
 * Evidence against poison messages (I13).
 *
 * <h2>Purpose</h2>
 *
 * <p>{@link io.mailraft.policy.poison.DeliveryWork} knows the deliveries that are being worked on,
 * and reports an <em>incident</em> for each of them after a stall or crash. The shard counts the
 * incidents of a message, and holds the message after the fourth.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Work is a computation on the content, or a call of hooks. A delivery that waits for DNS, a
 *       connection, a receiver or a replica is not being worked on.
 *   <li>An incident needs evidence that the process has failed by itself. SIGKILL, a power cut, a
 *       freeze and a lost lease leave none.
 *   <li>No other work runs beside that for a suspect, so only its own fault can hold a message.
 * </ul>
 *
 * <h2>Known limits</h2>
 *
 * <p>The kernel ends a process that exceeds its memory with SIGKILL, which does not count. Neither
 * does a failure on an event loop, or on a thread that a plugin has left behind after its call.
 */
@NullMarked
package io.mailraft.policy.poison;

import org.jspecify.annotations.NullMarked;
