package io.mailraft.delivery.schedule;

/** The state of a zone, on which the handlers of its events work. Guarded by the zone's lock. */
record ZoneState(
    EngineResources resources,
    ZoneEvents events,
    ZonePlan plan,
    SiteRegistry sites,
    SiteSources sources,
    ConnectionScheduler scheduler,
    DomainClaimLimiter claimLimiter,
    SiteReviewTimer reviews,
    Handovers handovers) {

  String name() {
    return plan.config().name();
  }
}
