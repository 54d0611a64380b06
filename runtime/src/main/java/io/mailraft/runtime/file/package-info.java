/** Files that survive a power failure or that only their owner can read, and texts of errors. */
@NullMarked
package io.mailraft.runtime.file;

import org.jspecify.annotations.NullMarked;
