package io.mailraft.config.node;

import java.time.Duration;

/**
 * Retention of the timelines of completed messages.
 *
 * @param keep time for which a timeline is kept after the final state of the message
 * @param maxBytes total size of timelines on one node above which the oldest completed ones are
 *     deleted earlier
 */
public record TimelineConfig(Duration keep, long maxBytes) {}
