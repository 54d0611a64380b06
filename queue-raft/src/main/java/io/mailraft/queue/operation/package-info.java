/**
 * Changes by operators and automatic actions: held mail, suspensions, members and the cluster
 * document (I10).
 */
@NullMarked
package io.mailraft.queue.operation;

import org.jspecify.annotations.NullMarked;
