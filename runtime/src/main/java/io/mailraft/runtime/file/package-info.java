/** Files that survive a power failure, and files that only their owner can read. */
@NullMarked
package io.mailraft.runtime.file;

import org.jspecify.annotations.NullMarked;
