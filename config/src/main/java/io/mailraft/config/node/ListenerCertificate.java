package io.mailraft.config.node;

import java.nio.file.Path;

/**
 * PEM files of a listener's certificate; reloaded when they change.
 *
 * @param certificate certificate chain
 * @param key private key
 */
public record ListenerCertificate(Path certificate, Path key) {}
