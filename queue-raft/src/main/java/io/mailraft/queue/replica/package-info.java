/** Replicas of this node, their membership and health, and calls to the leaders of their groups. */
@NullMarked
package io.mailraft.queue.replica;

import org.jspecify.annotations.NullMarked;
