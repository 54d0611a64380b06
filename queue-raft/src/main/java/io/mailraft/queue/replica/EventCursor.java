package io.mailraft.queue.replica;

import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.queue.shard.TimelineReader.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Cursor of the event stream: one log position for each shard. All nodes have the same logs, so a
 * cursor means the same position on every node.
 *
 * @param shards positions by shard number
 * @param origin mark of a restored cluster, whose logs begin at 0 again; empty in other clusters
 */
public record EventCursor(List<Position> shards, String origin) {
  private static final int SHARDS_MAX = 256;
  private static final Pattern POSITION = Pattern.compile("([0-9]{1,18})(?:\\.([0-9]{1,9}))?");

  private static final Pattern ORIGIN = Pattern.compile("[0-9a-f]{8}");

  public EventCursor {
    shards = List.copyOf(shards);
  }

  /**
   * Parses the result of {@link #toString}.
   *
   * @throws IllegalArgumentException if the format is wrong; the message shows an example
   */
  public static EventCursor parse(String text) {
    List<Position> positions = new ArrayList<>();
    int mark = text.indexOf('_');
    boolean hasOrigin = mark >= 0 && ORIGIN.matches(text.substring(mark + 1));
    for (String part : Splitter.on('-').split(hasOrigin ? text.substring(0, mark) : text)) {
      Matcher matcher = POSITION.matcher(part);
      if (!matcher.matches() || positions.size() >= SHARDS_MAX) {
        throw new IllegalArgumentException(
            "'" + text + "' is not the id of an event; expected log positions such as 120.3-98.0");
      }
      String ordinal = matcher.group(2);
      positions.add(
          new Position(
              Long.parseLong(matcher.group(1)), ordinal == null ? -1 : Integer.parseInt(ordinal)));
    }
    return new EventCursor(positions, hasOrigin ? text.substring(mark + 1) : "");
  }

  /** Returns the position in a shard; its start if the shard was added after this cursor. */
  public Position of(int shard) {
    return shard < shards.size() ? shards.get(shard) : Position.START;
  }

  /** Returns whether this cursor is before all events. */
  public boolean isStart() {
    return shards.stream().allMatch(Position.START::equals);
  }

  /** Returns whether this cursor is at or after another one in each shard. */
  public boolean hasReached(EventCursor other) {
    for (int shard = 0; shard < other.shards.size(); shard++) {
      if (of(shard).compareTo(other.of(shard)) < 0) {
        return false;
      }
    }
    return origin.equals(other.origin);
  }

  /**
   * Returns the cursor with the later position in each shard. The other cursor has the same origin.
   */
  public EventCursor latest(EventCursor other) {
    return new EventCursor(
        IntStream.range(0, Math.max(shards.size(), other.shards.size()))
            .mapToObj(
                shard -> of(shard).compareTo(other.of(shard)) < 0 ? other.of(shard) : of(shard))
            .toList(),
        origin);
  }

  public EventCursor with(int shard, Position position) {
    List<Position> changed = new ArrayList<>(shards);
    while (changed.size() <= shard) {
      changed.add(Position.START);
    }
    changed.set(shard, position);
    return new EventCursor(changed, origin);
  }

  @Override
  public String toString() {
    return shards.stream().map(EventCursor::format).collect(Collectors.joining("-"))
        + (origin.isEmpty() ? "" : "_" + origin);
  }

  public static String format(Position position) {
    return position.ordinal() < 0
        ? "" + position.index()
        : position.index() + "." + position.ordinal();
  }
}
