/** The queue as a delivering node sees it: its lease, claims, permits and outcomes (I4 to I7). */
@NullMarked
package io.mailraft.queue.claim;

import org.jspecify.annotations.NullMarked;
