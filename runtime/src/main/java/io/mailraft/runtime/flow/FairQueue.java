package io.mailraft.runtime.flow;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Queue for a scarce resource in which {@linkplain Sender#tenant tenants} take turns (I15). Not
 * thread-safe.
 *
 * <p>Higher priorities go first, but each lower one that waits gets every tenth send. Within a
 * priority, tenants get sends in proportion to their weights, by self-clocked fair queueing
 * (Golestani, INFOCOM 1994): each tenant has the virtual time of its next send, and the earliest
 * goes first. A tenant that begins to wait gets no credit for the time in which it was idle. The
 * elements of a tenant keep their order. An element that has mail of several tenants can wait in
 * the line of each.
 *
 * <p>Operations take logarithmic time in the number of waiting tenants. An empty queue keeps at
 * most one tenant of each priority.
 *
 * @param <T> what waits: a lane, a message or a site
 */
public final class FairQueue<T> {
  /** Highest weight of a tenant. The lowest is 1. */
  public static final int WEIGHT_MAX = 1000;

  /** Sends of other priorities for each send of a lower one. */
  public static final int SENDS_PER_LOWER_SEND = 9;

  /**
   * Virtual time of one send with the weight 1. Times are compared by their difference, so they may
   * overflow.
   */
  private static final long SEND_TIME = 720_720;

  /** Early turns that can follow each other, see {@link #addEarly}. */
  private static final int EARLY_TURNS_MAX = 4;

  private final EnumMap<Priority, Level<T>> levels = new EnumMap<>(Priority.class);
  private final Map<T, List<Line<T>>> linesOf = new HashMap<>(2);
  private Optional<T> preferred = Optional.empty();
  private long lastOrder;

  /** Tenants that wait with one priority. */
  private static final class Level<T> {
    private final Map<String, Line<T>> tenants = new HashMap<>(2);
    private final TreeSet<Line<T>> turns = new TreeSet<>();
    private long time;

    /** Sends of other priorities for which this one has not got its part yet. */
    private long passedOver;

    /** Early turns that no regular turn has made up for yet. */
    private int earlyTurns;

    /** Line that has become empty when it had the turn, for {@link #addFirst}. */
    private Optional<Line<T>> interrupted = Optional.empty();
  }

  /** Elements of one tenant with one priority. */
  private static final class Line<T> implements Comparable<Line<T>> {
    private final Level<T> level;
    private final String tenant;
    private final LinkedHashSet<T> elements = new LinkedHashSet<>(2);
    private int weight;
    private long time;
    private long order;

    /** Whether the next turn is an early one. */
    private boolean early;

    Line(Level<T> level, String tenant) {
      this.level = level;
      this.tenant = tenant;
    }

    @Override
    public int compareTo(Line<T> other) {
      return time != other.time ? Long.signum(time - other.time) : Long.compare(order, other.order);
    }
  }

  /** First turn of a tenant that begins to wait. */
  private enum Start {
    REGULAR,
    EARLY,
    KEEPS_TURN
  }

  public boolean isEmpty() {
    return linesOf.isEmpty();
  }

  /** Returns the number of different elements. */
  public int size() {
    return linesOf.size();
  }

  public boolean contains(T element) {
    return linesOf.containsKey(element);
  }

  /** Returns the number of lines, one for each priority of each tenant. */
  public int lines() {
    int lines = 0;
    for (Level<T> level : levels.values()) {
      lines += level.tenants.size();
    }
    return lines;
  }

  /**
   * Adds an element behind the others of a tenant, unless it waits there already.
   *
   * @param weight weight of the tenant, 1 to {@link #WEIGHT_MAX}
   * @return whether the queue did not have the element in any line
   */
  public boolean add(T element, Flow flow, int weight) {
    Line<T> line = line(flow, weight, Start.REGULAR);
    return line.elements.add(element) && note(element, line);
  }

  /**
   * Like {@link #add}, for elements that have already waited for their turn in another queue. A
   * tenant that begins to wait goes before the others of its priority. Apart from a few in a row,
   * there is at most one such early turn for each regular one.
   */
  public void addEarly(T element, Flow flow, int weight) {
    Line<T> line = line(flow, weight, Start.EARLY);
    if (line.elements.add(element)) {
      var _ = note(element, line);
    }
  }

  /** Puts an element back that could not use its turn. The tenant keeps the turn. */
  public void addFirst(T element, Flow flow, int weight) {
    Line<T> line = line(flow, weight, Start.KEEPS_TURN);
    if (!line.elements.contains(element)) {
      var _ = note(element, line);
    }
    line.elements.addFirst(element);
  }

  private boolean note(T element, Line<T> line) {
    List<Line<T>> lines = linesOf.computeIfAbsent(element, _ -> new ArrayList<>(1));
    lines.add(line);
    return lines.size() == 1;
  }

  private Line<T> line(Flow flow, int weight, Start start) {
    Level<T> level = levels.computeIfAbsent(flow.priority(), _ -> new Level<>());
    String tenant = flow.sender().tenant();
    Line<T> line = level.tenants.get(tenant);
    if (line == null) {
      line =
          level
              .interrupted
              .filter(last -> start == Start.KEEPS_TURN && last.tenant.equals(tenant))
              .orElseGet(() -> newLine(level, tenant, weight, start));
      level.tenants.put(tenant, line);
      level.turns.add(line);
    }
    line.weight = weight;
    return line;
  }

  private Line<T> newLine(Level<T> level, String tenant, int weight, Start start) {
    Line<T> line = new Line<>(level, tenant);
    if (level.turns.isEmpty()) {
      level.earlyTurns = 0;
    }
    line.time = level.time;
    if (start == Start.KEEPS_TURN) {
      lastOrder++;
      line.order = -lastOrder;
    } else if (start == Start.EARLY
        && !level.turns.isEmpty()
        && level.earlyTurns < EARLY_TURNS_MAX) {
      level.earlyTurns++;
      line.early = true;
      line.order = Long.MIN_VALUE + ++lastOrder;
    } else {
      line.time += SEND_TIME / weight;
      line.order = ++lastOrder;
    }
    return line;
  }

  /** Makes a waiting element the first one until it is removed, whatever its priority is. */
  public void prefer(T element) {
    preferred = Optional.of(element).filter(linesOf::containsKey);
  }

  /** Moves an element behind the others of its tenants. */
  public void moveLast(T element) {
    linesOf.getOrDefault(element, List.of()).forEach(line -> line.elements.addLast(element));
  }

  /** Removes an element from all its lines. Returns false if it did not wait. */
  public boolean remove(T element) {
    List<Line<T>> lines = linesOf.remove(element);
    if (lines == null) {
      return false;
    }
    for (Line<T> line : lines) {
      line.elements.remove(element);
      if (line.elements.isEmpty()) {
        // A new line would start at the time of the level, which then never advances.
        line.level.interrupted = Optional.of(line).filter(line.level.turns.first()::equals);
        line.level.turns.remove(line);
        line.level.tenants.remove(line.tenant);
      }
    }
    preferred = preferred.filter(other -> !other.equals(element));
    return true;
  }

  /**
   * Returns the element whose turn it is.
   *
   * @throws NoSuchElementException if the queue is empty
   */
  public T first() {
    return preferred.orElseGet(() -> firstLevel().turns.first().elements.getFirst());
  }

  /** Removes and returns the element whose turn it is, and counts one send for its tenant. */
  public T poll() {
    T first = first();
    Line<T> line =
        preferred.isPresent()
            ? linesOf.getOrDefault(first, List.of()).getFirst()
            : firstLevel().turns.first();
    count(line.level, Optional.of(line), 1);
    remove(first);
    line.level.interrupted = Optional.empty();
    return first;
  }

  /** Returns the first elements of the next lines, in the order of their turns. */
  public List<T> heads(int most) {
    List<T> heads = new ArrayList<>(Math.min(most, size()));
    if (!isEmpty()) {
      Level<T> first = firstLevel();
      addHeads(first, most, heads);
      for (Level<T> level : levels.values()) {
        if (level != first) {
          addHeads(level, most, heads);
        }
      }
    }
    return heads;
  }

  private void addHeads(Level<T> level, int most, List<T> heads) {
    for (Iterator<Line<T>> lines = level.turns.iterator();
        heads.size() < most && lines.hasNext(); ) {
      heads.add(lines.next().elements.getFirst());
    }
  }

  private Level<T> firstLevel() {
    Level<T> highest = null;
    for (Level<T> level : levels.values()) {
      if (level.turns.isEmpty()) {
        continue;
      }
      if (highest == null) {
        highest = level;
      } else if (level.passedOver >= SENDS_PER_LOWER_SEND) {
        return level;
      }
    }
    if (highest == null) {
      throw new NoSuchElementException("the queue is empty");
    }
    return highest;
  }

  /**
   * Returns how many sends a priority may have at once: no more than its part while a higher one
   * waits, and at least 1.
   */
  public int allowance(Priority priority) {
    Level<T> own = levels.get(priority);
    for (Map.Entry<Priority, Level<T>> higher : levels.entrySet()) {
      if (own != null
          && higher.getKey().compareTo(priority) < 0
          && !higher.getValue().turns.isEmpty()) {
        return Math.clamp(own.passedOver / SENDS_PER_LOWER_SEND, 1, Integer.MAX_VALUE);
      }
    }
    return Integer.MAX_VALUE;
  }

  /** Counts sends of a flow, whether its elements still wait or not. */
  public void onSent(Flow flow, int weight, int sends) {
    Level<T> level = levels.get(flow.priority());
    if (level != null && sends > 0) {
      Optional<Line<T>> line = Optional.ofNullable(level.tenants.get(flow.sender().tenant()));
      line.ifPresent(waiting -> waiting.weight = weight);
      if (line.isEmpty()) {
        // Without this, tenants that come and go would all get the same time, before that of a
        // tenant that stays.
        level.time += SEND_TIME / weight;
        if (!level.turns.isEmpty() && level.turns.first().time - level.time < 0) {
          level.time = level.turns.first().time;
        }
      }
      count(level, line, sends);
    }
  }

  private void count(Level<T> level, Optional<Line<T>> sender, int sends) {
    sender.ifPresent(line -> {
      level.turns.remove(line);
      level.time += Math.max(0, line.time - level.time);
      line.time = level.time + sends * (SEND_TIME / line.weight);
      line.order = ++lastOrder;
      level.earlyTurns = line.early ? level.earlyTurns : Math.max(0, level.earlyTurns - 1);
      line.early = false;
      level.turns.add(line);
    });
    boolean higherWaits = false;
    for (Level<T> other : levels.values()) {
      if (other == level) {
        other.passedOver =
            higherWaits ? Math.max(0, other.passedOver - (long) SENDS_PER_LOWER_SEND * sends) : 0;
      } else if (!other.turns.isEmpty()) {
        other.passedOver += sends;
        higherWaits = true;
      }
    }
  }
}
