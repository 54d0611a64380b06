/**
 * The runner of periodic tasks, {@link io.mailraft.queue.task.PeriodicTasks}. All modules of a node
 * use it. It lies here because the queue is the lowest module that has such tasks.
 */
@NullMarked
package io.mailraft.queue.task;

import org.jspecify.annotations.NullMarked;
