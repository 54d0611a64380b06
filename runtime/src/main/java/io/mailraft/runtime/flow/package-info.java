/**
 * Senders, priorities, and the order in which they take turns in the queue and in delivery (I15).
 */
@NullMarked
package io.mailraft.runtime.flow;

import org.jspecify.annotations.NullMarked;
