/** Ratis server with all groups of a node: start, maintenance and recovery. */
@NullMarked
package io.mailraft.queue.raft.host;

import org.jspecify.annotations.NullMarked;
