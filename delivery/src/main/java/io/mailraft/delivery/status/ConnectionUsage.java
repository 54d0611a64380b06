package io.mailraft.delivery.status;

/**
 * Number of connections of one zone to one site from one source.
 *
 * @param source local address; for the node's own addresses the one that represents all of them
 * @param connections connections that are open or being opened
 */
public record ConnectionUsage(String zone, String site, String source, int connections) {}
