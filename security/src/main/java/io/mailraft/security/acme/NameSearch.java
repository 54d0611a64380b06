package io.mailraft.security.acme;

import static java.util.function.Predicate.not;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Search for the names that cause a refusal, by trials with parts of the order. Each trial has all
 * names accepted so far, so the search also finds names that are refused only together with others.
 * One refused name among n takes about 2 log n trials. Not thread-safe.
 *
 * @param <R> the refusal of a trial
 */
final class NameSearch<R> {
  private final List<String> accepted = new ArrayList<>();
  private final Map<String, R> refused = new LinkedHashMap<>();
  private final Deque<List<String>> open = new ArrayDeque<>();
  private int trialsLeft;

  /**
   * @param proven names that the authority has accepted before; they have precedence
   * @param others the other names, beginning with those that are most likely accepted
   */
  NameSearch(List<String> proven, List<String> others, int trialsMax) {
    Stream.of(proven, others).filter(not(List::isEmpty)).forEach(open::add);
    this.trialsLeft = trialsMax;
  }

  boolean hasTrial() {
    return !open.isEmpty() && trialsLeft > 0;
  }

  /** Returns the names of the next trial. */
  List<String> trial() {
    return Stream.concat(accepted.stream(), open.getFirst().stream()).toList();
  }

  void onAccepted() {
    trialsLeft--;
    accepted.addAll(open.removeFirst());
  }

  void onRefused(R refusal) {
    trialsLeft--;
    List<String> part = open.removeFirst();
    if (part.size() == 1) {
      refused.put(part.getFirst(), refusal);
    } else {
      open.addFirst(part.subList(part.size() / 2, part.size()));
      open.addFirst(part.subList(0, part.size() / 2));
    }
  }

  List<String> accepted() {
    return List.copyOf(accepted);
  }

  Map<String, R> refused() {
    return refused;
  }

  /** Returns the names for which no trials were left. */
  List<String> undecided() {
    return open.stream().flatMap(List::stream).toList();
  }
}
