/**
 * Statistics of deliveries by hour and day, and the automatic actions for accounts that follow from
 * them.
 */
@NullMarked
package io.mailraft.queue.statistics;

import org.jspecify.annotations.NullMarked;
