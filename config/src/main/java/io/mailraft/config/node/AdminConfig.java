package io.mailraft.config.node;

import io.mailraft.config.value.HostPort;

/**
 * The gRPC admin listener.
 *
 * @param listen address; loopback only, because the listener has no TLS
 */
public record AdminConfig(HostPort listen) {}
