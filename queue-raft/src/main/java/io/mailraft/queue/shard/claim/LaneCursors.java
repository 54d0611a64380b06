package io.mailraft.queue.shard.claim;

import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Cursor of each lane. All queued deliveries before the cursor are already picked, except a few
 * that must be picked again. Guarded by the lock of the {@code ClaimScheduler}, except {@link
 * Reading#read}.
 *
 * <p>These few deliveries are looked up one by one. If the cursor moved back to them instead, the
 * next scan would read the tombstones of all rows that were claimed since.
 */
public final class LaneCursors {
  /**
   * Maximum memory of the cursors on any heap. If their memory is full, the cursor that was not
   * used for the longest time is dropped. A lane without a cursor needs a longer seek.
   */
  public static final long BYTES_MAX = 24L << 20;

  /** Estimate for a cursor, without the two copies of its names. */
  private static final int CURSOR_BYTES = 350;

  /** Estimate for a requeued delivery of the longest domain. */
  private static final int REQUEUED_BYTES = 400;

  /** Maximum number of deliveries before the cursors of all lanes. */
  public static final int REQUEUED_MAX = 65_536;

  private final ReadView view;
  private final int requeuedMax;
  private int requeuedCount;
  private final LongSupplier bytesMax;
  private long bytes;
  private final SequencedMap<Lane, Cursor> cursors = new LinkedHashMap<>(16, 0.75f, true);

  /** Position from which the next scan of a lane starts. */
  private static final class Cursor {
    private byte[] from;
    private final TreeSet<byte[]> requeued = new TreeSet<>(Arrays::compareUnsigned);

    /** Whether a reading of this lane is in progress. */
    private boolean reading;

    /** Keys that were requeued during the reading. */
    private final List<byte[]> requeuedWhileReading = new ArrayList<>(0);

    Cursor(byte[] from) {
      this.from = from;
    }
  }

  /**
   * @param bytesMax returns the memory for the cursors; requeued deliveries can need as much again
   */
  public LaneCursors(ReadView view, int requeuedMax, LongSupplier bytesMax) {
    this.bytesMax = () -> Math.min(BYTES_MAX, bytesMax.getAsLong());
    this.view = view;
    this.requeuedMax = requeuedMax;
  }

  /**
   * Reads the next deliveries of a lane, oldest first. The database is read without the lock of the
   * scheduler, because the apply thread and submissions need that lock.
   */
  public final class Reading {
    private final Lane lane;
    private final int limit;
    private final Cursor cursor;
    private final List<byte[]> returned;
    private final boolean allReturned;
    private final List<byte[]> found = new ArrayList<>();
    private byte[] from;
    private boolean more = true;

    private Reading(Lane lane, int limit, Cursor cursor) {
      this.lane = lane;
      this.limit = limit;
      this.cursor = cursor;
      this.returned = cursor.requeued.stream().limit(limit).toList();
      this.allReturned = returned.size() == cursor.requeued.size();
      this.from = cursor.from;
    }

    /**
     * Reads the database. Needs no lock.
     *
     * @throws io.mailraft.replication.store.StoreException if the database cannot be read
     */
    public void read() {
      for (byte[] key : returned) {
        if (view.get(ShardKeys.READY, key).isPresent()) {
          found.add(key);
        }
      }
      if (allReturned && found.size() < limit) {
        view.scan(
            ShardKeys.READY,
            from,
            ShardKeys.readyEnd(lane),
            (key, value) -> {
              from = ShardKeys.after(key);
              found.add(key);
              return found.size() < limit;
            });
        more = found.size() == limit;
      }
    }

    /** Returns whether the lane may have more deliveries. Valid after {@link #end}. */
    public boolean more() {
      return more;
    }
  }

  /**
   * Returns the cursor of a lane. A new one replaces those that were not used for the longest time.
   */
  private Cursor cursor(Lane lane, Supplier<byte[]> from) {
    Cursor cursor = cursors.get(lane);
    if (cursor == null) {
      bytes += bytes(lane);
      while (bytes > bytesMax.getAsLong() && !cursors.isEmpty()) {
        Map.Entry<Lane, Cursor> eldest = cursors.pollFirstEntry();
        bytes -= bytes(eldest.getKey());
        requeuedCount -= eldest.getValue().requeued.size();
      }
      cursor = new Cursor(from.get());
      cursors.put(lane, cursor);
    }
    return cursor;
  }

  private static long bytes(Lane lane) {
    return CURSOR_BYTES + 2L * lane.chars();
  }

  /** Starts a reading of a lane. {@link #end} or {@link #cancel} must follow. */
  public Reading begin(Lane lane, int limit) {
    Cursor cursor = cursor(lane, () -> ShardKeys.readyFirst(lane));
    cursor.reading = true;
    return new Reading(lane, limit, cursor);
  }

  /**
   * Ends a reading, moves the cursor, and returns the deliveries that were read.
   *
   * @param wanted selects the deliveries to return
   */
  public List<DeliveryId> end(Reading reading, Predicate<DeliveryId> wanted) {
    Cursor cursor = reading.cursor;
    if (cursors.get(reading.lane) == cursor) {
      reading.more |= !cursor.requeuedWhileReading.isEmpty();
      cursor.from = reading.from;
      for (byte[] key : reading.returned) {
        requeuedCount -= cursor.requeued.remove(key) ? 1 : 0;
      }
      endReading(cursor);
    } else {
      // The cursor was evicted because there are too many. The lane is read from its start again.
      reading.more = true;
    }
    return reading.found.stream().map(ShardKeys::lastDelivery).filter(wanted).toList();
  }

  /** Ends a failed reading without moving the cursor. */
  public void cancel(Reading reading) {
    endReading(reading.cursor);
  }

  private void endReading(Cursor cursor) {
    cursor.reading = false;
    List<byte[]> requeuedWhileReading = List.copyOf(cursor.requeuedWhileReading);
    cursor.requeuedWhileReading.clear();
    requeuedWhileReading.forEach(key -> requeue(cursor, key));
  }

  /**
   * Moves the cursor behind a picked delivery. All queued deliveries before it must be picked
   * already.
   */
  public void advance(Lane lane, DeliveryId delivery) {
    byte[] after = ShardKeys.after(ShardKeys.ready(lane, delivery));
    Cursor cursor = cursor(lane, () -> after);
    if (Arrays.compareUnsigned(cursor.from, after) < 0) {
      cursor.from = after;
    }
  }

  /** Makes a delivery available again. */
  public void requeue(Lane lane, DeliveryId delivery) {
    Cursor cursor = cursors.get(lane);
    if (cursor == null) {
      return;
    }
    byte[] key = ShardKeys.ready(lane, delivery);
    if (cursor.reading) {
      // The reading may already have passed this key.
      cursor.requeuedWhileReading.add(key);
    } else {
      requeue(cursor, key);
    }
  }

  private void requeue(Cursor cursor, byte[] key) {
    if (Arrays.compareUnsigned(key, cursor.from) >= 0 || !cursor.requeued.add(key)) {
      return;
    }
    if (++requeuedCount > Math.min(requeuedMax, bytesMax.getAsLong() / REQUEUED_BYTES)) {
      cursor.from = cursor.requeued.first();
      requeuedCount -= cursor.requeued.size();
      cursor.requeued.clear();
    }
  }
}
