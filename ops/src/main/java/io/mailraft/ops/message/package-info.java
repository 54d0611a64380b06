/** Commands for queued mail, its events, suspensions and suppressed addresses. */
@NullMarked
package io.mailraft.ops.message;

import org.jspecify.annotations.NullMarked;
