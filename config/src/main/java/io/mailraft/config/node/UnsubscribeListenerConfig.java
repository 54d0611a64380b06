package io.mailraft.config.node;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import java.util.List;
import java.util.Optional;

/**
 * The public listener that serves nothing but one-click unsubscriptions.
 *
 * @param listen address
 * @param proxies networks of proxies whose X-Forwarded-For header names the client
 * @param tls certificate and key; if set, the listener accepts HTTPS only
 */
public record UnsubscribeListenerConfig(
    HostPort listen, List<Cidr> proxies, Optional<ListenerCertificate> tls) {
  public UnsubscribeListenerConfig {
    proxies = List.copyOf(proxies);
  }
}
