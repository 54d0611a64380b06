/** Backups, their restoration, and repairs of a stopped node. */
@NullMarked
package io.mailraft.queue.recovery;

import org.jspecify.annotations.NullMarked;
