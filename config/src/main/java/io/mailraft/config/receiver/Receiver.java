package io.mailraft.config.receiver;

import java.util.Optional;

/**
 * One entry of {@code receivers}: settings for a domain, for MX hosts, or for all receivers.
 *
 * @param pattern key of the entry: a domain pattern, {@code mx:} and a host pattern, or {@code
 *     default}
 * @param limits limits on the rate and the connections
 * @param settings all other settings; only the keys that the entry has
 */
public record Receiver(String pattern, Optional<Throttle> limits, ReceiverSettings settings) {}
