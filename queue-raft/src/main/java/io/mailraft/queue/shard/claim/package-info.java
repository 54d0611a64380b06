/**
 * State of a shard's leader about claims: their owners, streams to nodes, and positions in lanes.
 */
@NullMarked
package io.mailraft.queue.shard.claim;

import org.jspecify.annotations.NullMarked;
