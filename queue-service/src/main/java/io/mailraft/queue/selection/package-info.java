/**
 * Views of the queue, selections of deliveries, and operations on them.
 *
 * <h2>Purpose</h2>
 *
 * {@code DeliverySelection} checks the conditions of a selection, and {@code SelectionWalk} reads
 * its candidates in the order of their ids. {@code QueueScans} counts them for the views, {@code
 * SelectionList} lists them. {@code SelectionOperations} stores operations, and {@code
 * OperationTask} runs one of them.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>I9: memory does not grow with the queue. Each step reads a bounded number of rows, and
 *       {@code QueueTally} keeps a bounded number of names.
 *   <li>I10: operations are replicated. The leader of the control group runs them, and the next
 *       leader continues.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * One virtual thread runs each scan and each open operation. {@code BatchPace} limits their
 * batches. Lists are read on the thread of the caller.
 *
 * <h2>Failure</h2>
 *
 * A repeated batch changes nothing, because its deliveries do not match any more. Without a
 * majority, an operation waits. An operation that a node does not support fails.
 *
 * <h2>Security</h2>
 *
 * Callers must check who may read all messages and who may change them.
 *
 * <h2>Known limits</h2>
 *
 * After a failure of the node that runs an operation, the numbers of changed and unchanged
 * deliveries can be too low by those of the last second.
 */
@NullMarked
package io.mailraft.queue.selection;

import org.jspecify.annotations.NullMarked;
