package io.mailraft.admin.diagnose;

import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.route.Route;
import java.util.concurrent.CompletableFuture;

/** Lookup of the hosts that delivery would use. */
@FunctionalInterface
public interface RouteLookup {
  /** Finds the route of a domain in a zone. Never completes exceptionally. */
  CompletableFuture<Route> find(ZoneConfig zone, String domain);
}
