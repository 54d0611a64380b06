package io.mailraft.queue.grants;

import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.api.stored.StoredPart;
import io.mailraft.api.stored.StoredQuota;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Replicated table of the nodes' shares of all quota counters. Part of the state of the control
 * group.
 *
 * <p>A node's share is the total number of units that the node may use in the current window. A
 * grant contains the new share, not the difference, and answers a request with a higher number than
 * the last one. A request that is decided twice therefore counts once. After a restart of a node,
 * the share of its earlier process is lost for the window, because its use is unknown.
 */
public final class QuotaTable {
  public static final Table QUOTAS = new Table("quotas", Removal.ANY, false);

  private static final byte[] FIRST = new byte[0];
  private static final byte[] END = {(byte) 0xff};

  private final Map<String, Row> rows = new ConcurrentHashMap<>();

  /** Counters by the end of their window. */
  private final NavigableSet<Ending> endings = new ConcurrentSkipListSet<>();

  private record Ending(long endMillis, String counter) implements Comparable<Ending> {
    @Override
    public int compareTo(Ending other) {
      int byTime = Long.compare(endMillis, other.endMillis);
      return byTime != 0 ? byTime : counter.compareTo(other.counter);
    }
  }

  /**
   * A node's share.
   *
   * @param requestNumber number of the last answered request
   */
  record Share(long epoch, long requestNumber, long units) {}

  /**
   * Current window of a counter.
   *
   * @param windowMillis begin of the window, Unix milliseconds
   * @param lost total of the shares of earlier processes
   * @param parts shares by node; must not be modified
   */
  public record Row(long windowMillis, long lost, Map<Integer, Share> parts) {

    /** Returns the number of granted units that were not returned. It never exceeds the limit. */
    public long granted() {
      return lost + parts.values().stream().mapToLong(Share::units).sum();
    }

    /**
     * Returns the row after a grant; empty if the grant is outdated, repeated, or over the limit.
     */
    Optional<Row> with(QuotaGrant grant) {
      if (grant.getWindowMillis() < windowMillis) {
        return Optional.empty();
      }
      Row base =
          grant.getWindowMillis() > windowMillis
              ? new Row(grant.getWindowMillis(), 0, Map.of())
              : this;
      Share before = base.parts.get(grant.getNode());
      long had = 0;
      long nowLost = base.lost;
      if (before != null) {
        if (isOutdated(grant, before)) {
          return Optional.empty();
        }
        if (grant.getEpoch() > before.epoch()) {
          nowLost += before.units();
        } else {
          had = before.units();
        }
      }
      Map<Integer, Share> after = new TreeMap<>(base.parts);
      after.put(
          grant.getNode(), new Share(grant.getEpoch(), grant.getRequestNumber(), grant.getPart()));
      Row row = new Row(grant.getWindowMillis(), nowLost, after);
      return grant.getPart() > had && row.granted() > grant.getLimit()
          ? Optional.empty()
          : Optional.of(row);
    }

    private static boolean isOutdated(QuotaGrant grant, Share before) {
      return grant.getEpoch() < before.epoch()
          || (grant.getEpoch() == before.epoch()
              && grant.getRequestNumber() <= before.requestNumber());
    }
  }

  /** Replaces the state by the content of a database. */
  public void load(ReadView view) {
    rows.clear();
    endings.clear();
    view.scan(
        QUOTAS,
        FIRST,
        END,
        (key, value) -> {
          put(new String(key, StandardCharsets.UTF_8), row(value));
          return true;
        });
  }

  private static Row row(byte[] value) {
    StoredQuota stored = Rows.parse(StoredQuota.parser(), value, "a row of table quotas");
    Map<Integer, Share> parts = new TreeMap<>();
    for (StoredPart part : stored.getPartsList()) {
      parts.put(
          part.getNode(), new Share(part.getEpoch(), part.getRequestNumber(), part.getUnits()));
    }
    return new Row(stored.getWindowMillis(), stored.getLost(), parts);
  }

  /**
   * Applies a decision.
   *
   * @return the decision with only its valid grants
   */
  public GrantQuota apply(GrantQuota decision, Batch batch) {
    List<QuotaGrant> valid = new ArrayList<>(decision.getGrantsCount());
    for (QuotaGrant grant : decision.getGrantsList()) {
      Row before = rows.getOrDefault(grant.getCounter(), new Row(0, 0, Map.of()));
      before
          .with(grant)
          .ifPresent(after -> {
            put(grant.getCounter(), after);
            batch.put(QUOTAS, key(grant.getCounter()), stored(after));
            valid.add(grant);
          });
    }
    for (String counter : decision.getForgottenList()) {
      Row row = rows.get(counter);
      Optional<Ending> ending = row == null ? Optional.empty() : ending(counter, row);
      if (ending.filter(known -> known.endMillis() <= decision.getMillis()).isPresent()) {
        rows.remove(counter);
        endings.remove(ending.get());
        batch.delete(QUOTAS, key(counter));
      }
    }
    return decision.toBuilder().clearGrants().addAllGrants(valid).build();
  }

  private void put(String counter, Row row) {
    Row before = rows.put(counter, row);
    if (before == null || before.windowMillis() != row.windowMillis()) {
      Optional.ofNullable(before).flatMap(old -> ending(counter, old)).ifPresent(endings::remove);
      ending(counter, row).ifPresent(endings::add);
    }
  }

  /** Returns the end of a window; empty for counters of newer versions, whose length is unknown. */
  private static Optional<Ending> ending(String counter, Row row) {
    return QuotaCounter.parse(counter)
        .map(known -> new Ending(row.windowMillis() + known.lengthMillis(), counter));
  }

  /**
   * Returns counters whose window has ended at a time, and whose rows can therefore be deleted.
   * Thread-safe.
   *
   * @param most maximum number of counters
   */
  List<String> over(long millis, int most) {
    return endings.stream()
        .takeWhile(ending -> ending.endMillis() <= millis)
        .limit(most)
        .map(Ending::counter)
        .toList();
  }

  private static byte[] stored(Row row) {
    StoredQuota.Builder stored =
        StoredQuota.newBuilder().setWindowMillis(row.windowMillis()).setLost(row.lost());
    row.parts()
        .forEach((node, part) ->
            stored.addParts(
                StoredPart.newBuilder()
                    .setNode(node)
                    .setEpoch(part.epoch())
                    .setRequestNumber(part.requestNumber())
                    .setUnits(part.units())));
    return stored.build().toByteArray();
  }

  private static byte[] key(String counter) {
    return counter.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the row of a counter. Its window may have ended. Thread-safe. */
  public Optional<Row> row(String counter) {
    return Optional.ofNullable(rows.get(counter));
  }

  /** Returns a live view of all rows by counter name. Thread-safe. */
  public Map<String, Row> rows() {
    return java.util.Collections.unmodifiableMap(rows);
  }
}
