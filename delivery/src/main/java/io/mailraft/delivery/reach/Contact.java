package io.mailraft.delivery.reach;

import java.util.Optional;

/**
 * Last result of a node with a receiver.
 *
 * @param receiver name of a site, or a domain whose DNS lookup has failed
 * @param host host that has answered; empty if the node got no answer
 * @param nanos time by the monotonic clock of this node; for another node, the earliest possible
 *     one
 */
public record Contact(String zone, String receiver, Optional<String> host, long nanos) {}
