package io.mailraft.delivery.route;

import com.google.common.math.LongMath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Weighted round-robin over sources, for each receiver. Guarded by the zone's lock.
 *
 * <p>The order of turns is computed once. For each message, the source whose turn it is earns one
 * credit, and the source that sends it pays one. A receiver therefore needs only its position in
 * the order, and the credits that are not zero. A source that cannot be used loses its turn, so it
 * does not catch up later.
 */
public final class SourceRotation {
  /** Number of messages by which a source can be behind. */
  static final int CREDIT_MAX = 32;

  /** Receivers and credits that are kept. The receiver without mail for the longest time goes. */
  private static final int ENTRIES_MAX = 4000;

  private static final int RECEIVERS_MIN = 16;

  /** Up to six nodes share the weight of a source without rounding. */
  private static final int TURNS_PER_WEIGHT = 60;

  private static final int TURNS_MAX = 1 << 16;

  private record Credit(Source source, int messages, long sequence) {}

  private final Map<Source, Double> weights;

  private final List<Source> sources;
  private final Optional<Source> family;

  /** Index in {@link #sources} for each turn of one round. */
  private final int[] turns;

  private final SequencedMap<String, Credits> receivers = new LinkedHashMap<>(16, 0.75f, true);
  private int entries;
  private long sequence;

  /** First turn of the next new receiver, so that first messages follow the weights, too. */
  private int start;

  SourceRotation(SequencedMap<Source, Double> weights) {
    this.weights = weights;

    // The families alternate, because many receivers have only one of them.
    List<List<Source>> families =
        List.copyOf(
            weights.keySet().stream()
                .collect(
                    Collectors.groupingBy(
                        Source::ipv6Only, LinkedHashMap::new, Collectors.toList()))
                .values());
    this.sources =
        Arrays.stream(spread(families.stream().mapToLong(List::size).toArray()))
            .mapToObj(family -> families.get(family).removeFirst())
            .toList();
    this.family =
        Optional.of(sources.getFirst()).filter(one -> sources.stream().allMatch(one::hasFamilyOf));
    long[] parts =
        sources.stream()
            .mapToLong(source -> Math.max(1, Math.round(weight(source) * TURNS_PER_WEIGHT)))
            .toArray();
    double unit =
        Math.max(
            (double) Arrays.stream(parts).reduce(0, LongMath::gcd),
            (double) Arrays.stream(parts).sum() / TURNS_MAX);
    this.turns =
        spread(Arrays.stream(parts).map(part -> Math.max(1, Math.round(part / unit))).toArray());
  }

  /** Returns each index as often as its count says, at even distances. */
  private static int[] spread(long[] counts) {
    record Turn(int index, double time) {}
    List<Turn> all = new ArrayList<>();
    for (int index = 0; index < counts.length; index++) {
      for (int turn = 0; turn < counts[index]; turn++) {
        all.add(new Turn(index, (turn + (index + 0.5) / counts.length) / counts[index]));
      }
    }
    all.sort(Comparator.comparingDouble(Turn::time));
    return all.stream().mapToInt(Turn::index).toArray();
  }

  /** Returns the weight of a source; 0 if it takes no turns here. */
  public double weight(Source source) {
    return weights.getOrDefault(source, 0.0);
  }

  /** Returns one of the sources if all have the same address family. */
  public Optional<Source> family() {
    return family;
  }

  /** Returns the credits at a receiver. They are valid until the next call. */
  public Credits at(String receiver) {
    Credits credits = receivers.get(receiver);
    if (credits == null) {
      credits = new Credits(start);
      start = (start + 1) % turns.length;
      receivers.put(receiver, credits);
      entries++;
    }
    while (entries > ENTRIES_MAX && receivers.size() > RECEIVERS_MIN) {
      entries -= 1 + receivers.pollFirstEntry().getValue().bySource.size();
    }
    return credits;
  }

  /** How far the sources are behind or ahead of their shares at one receiver. */
  public final class Credits {
    private final Map<Source, Credit> bySource = new HashMap<>(2);
    private final NavigableSet<Credit> behind =
        new TreeSet<>(
            Comparator.comparingInt(Credit::messages)
                .reversed()
                .thenComparingLong(Credit::sequence));
    private int turn;

    /** Sum of the credits: 1 if the turn of the next message has been given. */
    private int sum;

    private Credits(int turn) {
      this.turn = turn;
    }

    /** Returns the messages by which a source is behind, including the next one. */
    public int owed(Source source) {
      Credit credit = bySource.get(source);
      return credit == null ? 0 : credit.messages();
    }

    /** Counts a message that a source sends. */
    public void count(Source source, Predicate<Source> usable) {
      giveTurn(usable);
      add(source, -1);
    }

    /** Returns the next usable sources that are wanted, the one that is furthest behind first. */
    public Set<Source> next(int most, Predicate<Source> wanted, Predicate<Source> usable) {
      giveTurn(usable);
      Set<Source> found = new LinkedHashSet<>();
      Credit credit = behind.isEmpty() ? null : behind.first();
      for (; credit != null && found.size() < most; credit = behind.higher(credit)) {
        if (wanted.test(credit.source()) && usable.test(credit.source())) {
          found.add(credit.source());
        } else if (wanted.test(credit.source())) {
          add(credit.source(), -credit.messages());
        }
      }
      for (int i = 0; i < sources.size() && found.size() < most; i++) {
        Source source = sources.get((turns[turn] + i) % sources.size());
        if (wanted.test(source) && usable.test(source)) {
          found.add(source);
        }
      }
      return found;
    }

    private void giveTurn(Predicate<Source> usable) {
      BitSet skipped = new BitSet(0);
      int left = sources.size();
      while (sum < 1 && left > 0) {
        int index = turns[turn];
        turn = (turn + 1) % turns.length;
        if (skipped.get(index)) {
          continue;
        }
        if (owed(sources.get(index)) <= CREDIT_MAX && usable.test(sources.get(index))) {
          add(sources.get(index), 1);
        } else {
          skipped.set(index);
          left--;
        }
      }
    }

    private void add(Source source, int messages) {
      Credit after = new Credit(source, owed(source) + messages, sequence++);
      Credit before = after.messages() == 0 ? bySource.remove(source) : bySource.put(source, after);
      if (before != null) {
        behind.remove(before);
      }
      if (after.messages() > 0) {
        behind.add(after);
      }
      entries += (after.messages() == 0 ? 0 : 1) - (before == null ? 0 : 1);
      sum += messages;
    }
  }
}
