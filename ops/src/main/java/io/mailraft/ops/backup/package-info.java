/** Commands that write and restore backups, and the format of their files. */
@NullMarked
package io.mailraft.ops.backup;

import org.jspecify.annotations.NullMarked;
