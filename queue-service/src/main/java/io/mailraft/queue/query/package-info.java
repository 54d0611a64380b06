/** Lists, searches, timelines and the event stream, over all shards. */
@NullMarked
package io.mailraft.queue.query;

import org.jspecify.annotations.NullMarked;
