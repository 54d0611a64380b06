/** Keys and encodings of the rows of a shard, and the validation of its records. */
@NullMarked
package io.mailraft.queue.shard.row;

import org.jspecify.annotations.NullMarked;
