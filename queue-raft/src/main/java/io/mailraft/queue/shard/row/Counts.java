package io.mailraft.queue.shard.row;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.log.ReplyCategory;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/**
 * Counters of the statistics for some deliveries. Not thread-safe.
 *
 * <p>The stored form is a pair of varints for each counter that is not 0: its position and its
 * value. Positions are part of the format.
 */
public final class Counts {
  /** Upper bounds of the times to delivery, except for the last one. */
  private static final long[] TIMES_SECONDS = {1, 5, 15, 60, 300, 900, 3_600, 21_600, 86_400};

  /** Number of the ranges of times to delivery. */
  public static final int TIMES = TIMES_SECONDS.length + 1;

  private static final int FIRST_TRUSTED = 14;

  private static final int FIRST_TIME = FIRST_TRUSTED + 3;

  /** Each category has a counter for bounces, and then one for deferrals. */
  private static final int FIRST_CATEGORY = FIRST_TIME + TIMES;

  private static final int CATEGORIES_MAX = 64;

  private long[] values = new long[FIRST_CATEGORY];

  /** Counters, as {@code DeliveryStatistics} describes them. */
  public enum Counter {
    ACCEPTED(0),
    DELIVERED(1),
    DEFERRED(2),
    BOUNCED(3),
    EXPIRED(4),
    CANCELLED(5),
    COMPLAINED(6),
    UNSUBSCRIBED(7),
    SUPPRESSED(8),
    BYTES(9),
    WITH_TLS(10),
    WITH_SIGNATURE(11),
    NOTIFICATIONS(12),
    FORWARDED_REPORTS(13);

    private final int position;

    Counter(int position) {
      this.position = position;
    }
  }

  /** Counters of trusted {@link Evidence}. The admin API does not show them. */
  public enum Trusted {
    COMPLAINTS(0),
    BOUNCES(1),
    UNKNOWN_RECIPIENTS(2);

    private final int position;

    Trusted(int number) {
      this.position = FIRST_TRUSTED + number;
    }
  }

  /** Returns the counts in a stored form. */
  public static Counts of(ByteString stored) {
    return new Counts().add(stored);
  }

  public long get(Counter counter) {
    return values[counter.position];
  }

  public long get(Trusted counter) {
    return values[counter.position];
  }

  public Counts add(Trusted counter, long count) {
    values[counter.position] += count;
    return this;
  }

  public Counts add(Counter counter, long count) {
    values[counter.position] += count;
    return this;
  }

  /**
   * Adds counts in their stored form.
   *
   * @throws IllegalArgumentException if the form is damaged
   */
  public Counts add(ByteString stored) {
    try {
      CodedInputStream in = stored.newCodedInput();
      while (!in.isAtEnd()) {
        addAt(in.readUInt32(), in.readUInt64());
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("damaged counts of the statistics", e);
    }
    return this;
  }

  public Counts add(Counts other) {
    for (int i = other.values.length - 1; i >= 0; i--) {
      addAt(i, other.values[i]);
    }
    return this;
  }

  /** Subtracts other counts. No counter becomes negative. */
  public void subtract(Counts other) {
    for (int i = 0; i < Math.min(values.length, other.values.length); i++) {
      values[i] = Math.max(0, values[i] - other.values[i]);
    }
  }

  private void addAt(int position, long count) {
    if (position < 0 || position >= FIRST_CATEGORY + 2 * CATEGORIES_MAX) {
      throw new IllegalArgumentException("unknown counter of the statistics: " + position);
    }
    if (position >= values.length) {
      values = Arrays.copyOf(values, position + 1);
    }
    values[position] += count;
  }

  /** Returns the number of the range that contains a time to delivery, from 0. */
  public static int timeRange(long millis) {
    int range = 0;
    while (range < TIMES_SECONDS.length && millis > TIMES_SECONDS[range] * 1000) {
      range++;
    }
    return range;
  }

  /** Returns the number of deliveries whose time to delivery is in a range. */
  public long time(int range) {
    return values[FIRST_TIME + range];
  }

  public void addTime(int range, long count) {
    values[FIRST_TIME + Objects.checkIndex(range, TIMES)] += count;
  }

  /** Returns the number of bounces, or else of deferrals, in a category. */
  public long refusals(boolean bounces, ReplyCategory category) {
    int position = position(bounces, category.getNumber());
    return position < values.length ? values[position] : 0;
  }

  /**
   * Counts bounces, or else deferrals, in their category. Refusals without one count as "other".
   */
  public void addRefusals(boolean bounces, int category, long count) {
    addAt(
        position(
            bounces,
            category > 0 && category < CATEGORIES_MAX ? category : ReplyCategory.OTHER_VALUE),
        count);
  }

  private static int position(boolean bounces, int category) {
    return FIRST_CATEGORY + 2 * category + (bounces ? 0 : 1);
  }

  /** Returns the number of counted events, by which rows are ranked. */
  public long events() {
    return Arrays.stream(values, 0, Counter.BYTES.position).sum();
  }

  /** Returns the stored form. */
  public ByteString toByteString() {
    int size = 0;
    for (int i = 0; i < values.length; i++) {
      size +=
          values[i] == 0
              ? 0
              : CodedOutputStream.computeUInt32SizeNoTag(i)
                  + CodedOutputStream.computeUInt64SizeNoTag(values[i]);
    }
    byte[] stored = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(stored);
    try {
      for (int i = 0; i < values.length; i++) {
        if (values[i] != 0) {
          out.writeUInt32NoTag(i);
          out.writeUInt64NoTag(values[i]);
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException("the array has the computed size", e);
    }
    return UnsafeByteOperations.unsafeWrap(stored);
  }
}
