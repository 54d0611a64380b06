/** Subcommands of {@code mailraft config}, for the cluster document. */
@NullMarked
package io.mailraft.ops.document;

import org.jspecify.annotations.NullMarked;
