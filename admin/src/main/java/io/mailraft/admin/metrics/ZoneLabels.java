package io.mailraft.admin.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Values of the label {@code zone}: the zones of the cluster document, and {@link #OTHER} for all
 * others. If a zone is removed from the document, its time series are removed.
 */
final class ZoneLabels {
  /** Name of the label. */
  static final String ZONE = "zone";

  /** Label value for zones that are not in the document. */
  static final String OTHER = "other";

  private final MeterRegistry registry;
  private final List<Consumer<Set<String>>> listeners = new ArrayList<>();
  private volatile Set<String> known = Set.of();

  /** Creates labels for a registry. Until {@link #take}, only {@link #OTHER} is known. */
  ZoneLabels(MeterRegistry registry) {
    this.registry = registry;
  }

  /**
   * Adds a listener for changes of the zones. The listener is called after the series of removed
   * zones were deleted. Must be called before the first {@link #take}.
   */
  void onChange(Consumer<Set<String>> listener) {
    listeners.add(listener);
  }

  /** Sets the zones of the current document. Called on one thread. */
  void take(Set<String> zones) {
    if (zones.equals(known)) {
      return;
    }
    known = Set.copyOf(zones);
    for (Meter meter : registry.getMeters()) {
      String zone = meter.getId().getTag(ZONE);
      if (zone != null && !isLabel(zone)) {
        registry.remove(meter);
      }
    }
    listeners.forEach(listener -> listener.accept(known));
  }

  /** Returns the label value of a zone. */
  String of(String zone) {
    return known.contains(zone) ? zone : OTHER;
  }

  boolean isLabel(String zone) {
    return zone.equals(OTHER) || known.contains(zone);
  }

  Set<String> known() {
    return known;
  }
}
