package io.mailraft.config;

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
