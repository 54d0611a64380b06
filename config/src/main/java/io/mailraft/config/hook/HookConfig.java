package io.mailraft.config.hook;

import java.net.URI;
import java.time.Duration;

/**
 * An HTTP endpoint of the operator's application.
 *
 * @param url http or https
 * @param timeout timeout of the whole call
 */
public record HookConfig(URI url, Duration timeout, SecretHeaders secretHeaders) {}
