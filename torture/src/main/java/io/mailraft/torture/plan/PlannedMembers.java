package io.mailraft.torture.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** Members of the cluster while a plan is created. Nodes have numbers from 1. */
public final class PlannedMembers {
  private static final int MEMBERS_MAX = 5;

  private final int first;
  private final List<Integer> numbers;

  /**
   * @param first number of members at the start
   */
  PlannedMembers(int first) {
    this.first = first;
    this.numbers = new ArrayList<>(IntStream.rangeClosed(1, first).boxed().toList());
  }

  /** Returns the number of nodes that can join a cluster which starts with these members. */
  public static int additionalNodes(int first) {
    return Math.max(1, MEMBERS_MAX - first);
  }

  int size() {
    return numbers.size();
  }

  List<Integer> numbers() {
    return List.copyOf(numbers);
  }

  /** Returns the largest number of members that can fail while the others are a majority. */
  int minority() {
    return (numbers.size() - 1) / 2;
  }

  /**
   * Returns the fault, or its opposite if there is no additional node that could join or could be
   * removed.
   */
  FaultKind possible(FaultKind fault) {
    if (fault == FaultKind.JOIN && numbers.size() == first + additionalNodes(first)) {
      return FaultKind.REMOVE;
    }
    return fault == FaultKind.REMOVE && numbers.size() == first ? FaultKind.JOIN : fault;
  }

  /** Returns the node that joins next, or that is removed next. */
  int targetOf(FaultKind fault) {
    return fault == FaultKind.JOIN
        ? IntStream.iterate(1, number -> number + 1)
            .filter(number -> !numbers.contains(number))
            .findFirst()
            .orElseThrow()
        : Collections.max(numbers);
  }

  /** Changes the members as the fault does. */
  void apply(FaultInjection faultInjection) {
    if (faultInjection.fault() == FaultKind.JOIN) {
      numbers.addAll(faultInjection.targets());
    } else if (faultInjection.fault() == FaultKind.REMOVE) {
      numbers.removeAll(faultInjection.targets());
    }
  }
}
