/** Limits on connections and rates that a site must observe. */
@NullMarked
package io.mailraft.delivery.schedule.limit;

import org.jspecify.annotations.NullMarked;
