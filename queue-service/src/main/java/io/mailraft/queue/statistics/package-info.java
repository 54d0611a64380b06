/** Statistics by hour and day, and the rates and results on which automatic actions depend. */
@NullMarked
package io.mailraft.queue.statistics;

import org.jspecify.annotations.NullMarked;
