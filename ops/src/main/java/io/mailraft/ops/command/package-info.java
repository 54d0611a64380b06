/** Parts that all commands share: options, exit statuses and output. */
@NullMarked
package io.mailraft.ops.command;

import org.jspecify.annotations.NullMarked;
