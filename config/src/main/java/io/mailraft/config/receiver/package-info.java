/** Settings for receivers: limits, timeouts, retries, rules for replies, and automatic actions. */
@NullMarked
package io.mailraft.config.receiver;

import org.jspecify.annotations.NullMarked;
