package io.mailraft.config.node;

import io.mailraft.config.value.HostPort;
import java.nio.file.Path;

/**
 * Where commands reach a node.
 *
 * @param listen address of the admin port
 * @param dataDir data directory, which has the token of the admin port; relative to the directory
 *     in which the node was started
 */
public record AdminEndpoint(HostPort listen, Path dataDir) {}
