/**
 * The runner of periodic tasks, and platform threads for computations on foreign input (I13).
 *
 * <h2>Purpose</h2>
 *
 * <p>The JVM never takes a virtual thread off its carrier. One long computation for each processor
 * would therefore stop all sessions. {@link io.mailraft.runtime.task.ComputePool} runs such
 * computations on platform threads, which the operating system interrupts.
 *
 * <h2>Threading</h2>
 *
 * <p>The process has one pool for clients and one for deliveries. A computation must not wait for
 * the network or for another computation. Callers read their input first.
 *
 * <h2>Failure</h2>
 *
 * <p>Limits are CPU time of the thread, so a busy machine or a frozen process does not reach them.
 *
 * <h2>Known limits</h2>
 *
 * <p>Java cannot stop a thread. A computation that exceeds its limit keeps its thread, and the pool
 * gets another one. {@link io.mailraft.runtime.task.RunawayThreads} limits their number.
 */
@NullMarked
package io.mailraft.runtime.task;

import org.jspecify.annotations.NullMarked;
