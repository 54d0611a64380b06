/** Uploads of messages to a shard, from the first byte to the commit (I1, I3). */
@NullMarked
package io.mailraft.queue.submit;

import org.jspecify.annotations.NullMarked;
