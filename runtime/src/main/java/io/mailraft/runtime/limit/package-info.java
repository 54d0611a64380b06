/** Limits of concurrent use, of events in a period, and of repeated log lines (I13). */
@NullMarked
package io.mailraft.runtime.limit;

import org.jspecify.annotations.NullMarked;
