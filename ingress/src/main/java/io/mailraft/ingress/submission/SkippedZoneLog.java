package io.mailraft.ingress.submission;

import io.mailraft.api.log.ZoneSkip;
import io.mailraft.queue.model.MessageId;
import io.mailraft.router.SkippedZone;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;

/** Log of the skipped zones of a message, for its timeline and for the node's log. */
final class SkippedZoneLog {
  /** Limit of zones per message, for the timeline and for the log. */
  private static final int ZONES_MAX = 10;

  private SkippedZoneLog() {}

  /** Returns the first zones for the timeline. */
  static List<ZoneSkip> of(Collection<SkippedZone> zones) {
    return zones.stream()
        .limit(ZONES_MAX)
        .map(skipped ->
            ZoneSkip.newBuilder()
                .setRule(skipped.rule().key())
                .setZone(skipped.zone())
                .setReason(skipped.reason().text())
                .build())
        .toList();
  }

  /** Logs the first zones. */
  static void log(Logger log, MessageId id, Collection<SkippedZone> zones) {
    zones.stream()
        .limit(ZONES_MAX)
        .forEach(skipped ->
            log.info(
                "zone skipped id={} rule={} zone='{}' reason='{}'",
                id,
                skipped.rule().key(),
                skipped.zone(),
                skipped.reason().text()));
  }
}
