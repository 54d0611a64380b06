package io.mailraft.queue.model;

/**
 * Checksum of the state of one replica.
 *
 * @param group name of the group
 * @param node node id
 * @param index log index of the state
 * @param digest SHA-256 in hex; empty after an error
 * @param rows number of rows in the state
 * @param error why there is no checksum; empty if there is one
 */
public record ReplicaChecksum(
    String group, String node, long index, String digest, long rows, String error) {}
