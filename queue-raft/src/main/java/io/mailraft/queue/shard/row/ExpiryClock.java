package io.mailraft.queue.shard.row;

import io.mailraft.api.log.ExpiryCheck;
import io.mailraft.api.stored.StoredExpiryClock;
import io.mailraft.api.stored.StoredZoneStart;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.Map;
import java.util.TreeMap;

/**
 * Start of the time that counts towards the expiry of queued deliveries, by the clock of the log.
 * It is the end of the last suspension of the zone, or of the last outage, because the deliveries
 * could not be attempted before.
 *
 * <p>The apply thread writes; any thread can read.
 */
public final class ExpiryClock {
  private volatile StoredExpiryClock row = StoredExpiryClock.getDefaultInstance();

  public void load(ReadView view) {
    row =
        view.get(ShardKeys.SHARD_STATE, ShardKeys.EXPIRY_CLOCK)
            .map(ExpiryClock::parse)
            .orElseGet(StoredExpiryClock::getDefaultInstance);
  }

  private static StoredExpiryClock parse(byte[] bytes) {
    return Rows.parse(StoredExpiryClock.parser(), bytes, "the row of the expiry clock");
  }

  public void check(ExpiryCheck record, long stampMillis, Batch batch) {
    Map<String, Long> zones = new TreeMap<>();
    if (!record.getAfterOutage()) {
      row.getZonesList().forEach(zone -> zones.put(zone.getZone(), zone.getStartMillis()));
    }
    record.getSuspendedZonesList().forEach(zone -> zones.put(zone, stampMillis));
    StoredExpiryClock.Builder next =
        StoredExpiryClock.newBuilder()
            .setCheckMillis(stampMillis)
            .setStartMillis(record.getAfterOutage() ? stampMillis : row.getStartMillis());
    zones.forEach((zone, start) ->
        next.addZones(StoredZoneStart.newBuilder().setZone(zone).setStartMillis(start)));
    row = next.build();
    batch.put(ShardKeys.SHARD_STATE, ShardKeys.EXPIRY_CLOCK, row.toByteArray());
  }

  /** Returns the log time of the last check in Unix milliseconds; 0 if there was none. */
  public long checkMillis() {
    return row.getCheckMillis();
  }

  /** Returns the log time from which waiting counts in a zone, in Unix milliseconds. */
  public long startMillis(String zone) {
    StoredExpiryClock now = row;
    return now.getZonesList().stream()
        .filter(one -> one.getZone().equals(zone))
        .mapToLong(StoredZoneStart::getStartMillis)
        .findFirst()
        .orElse(now.getStartMillis());
  }
}
