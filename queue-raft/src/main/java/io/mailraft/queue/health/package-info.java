/**
 * Faults of nodes that run but cannot do all their work, and their exchange between nodes (I14).
 */
@NullMarked
package io.mailraft.queue.health;

import org.jspecify.annotations.NullMarked;
