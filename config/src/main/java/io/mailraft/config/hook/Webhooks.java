package io.mailraft.config.hook;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Section {@code webhooks} of the cluster document.
 *
 * @param bytesMax size up to which a node keeps old events that an endpoint has not received
 * @param endpoints by name, in the order of the document
 * @param headerFields header fields that the endpoints ask for, in lower case
 */
public record Webhooks(
    long bytesMax, Map<String, WebhookConfig> endpoints, Set<String> headerFields) {
  /** Default of {@code maxBytes}. */
  public static final long BYTES_MAX = 1L << 30;

  /** No endpoints. */
  public static final Webhooks NONE = new Webhooks(BYTES_MAX, Map.of(), Set.of());

  public Webhooks {
    endpoints = Collections.unmodifiableMap(new LinkedHashMap<>(endpoints));
    headerFields = Set.copyOf(headerFields);
  }
}
