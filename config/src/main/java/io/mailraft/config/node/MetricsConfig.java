package io.mailraft.config.node;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import java.util.List;

/**
 * The listener that serves nothing but metrics and health checks, without accounts.
 *
 * @param listen address
 * @param allow networks whose clients may connect; empty allows all clients
 */
public record MetricsConfig(HostPort listen, List<Cidr> allow) {
  public MetricsConfig {
    allow = List.copyOf(allow);
  }
}
