/** Settings of a single node: listeners, access, storage, DNS and the log. */
@NullMarked
package io.mailraft.config.node;

import org.jspecify.annotations.NullMarked;
