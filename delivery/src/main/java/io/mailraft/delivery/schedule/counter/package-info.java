/** What the scheduler counts for a site or a source: connections, traffic, times and refusals. */
@NullMarked
package io.mailraft.delivery.schedule.counter;

import org.jspecify.annotations.NullMarked;
