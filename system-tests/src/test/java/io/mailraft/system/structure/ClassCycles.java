package io.mailraft.system.structure;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Search for cycles between top-level classes: strongly connected components by Tarjan's algorithm.
 * Nested classes count as a part of their top-level class.
 */
final class ClassCycles {
  private final Map<String, Set<String>> uses = new HashMap<>();
  private final Map<String, Integer> indexes = new HashMap<>();
  private final Map<String, Integer> lows = new HashMap<>();
  private final Deque<String> stack = new ArrayDeque<>();
  private final List<Set<String>> cycles = new ArrayList<>();

  private ClassCycles() {}

  /** Returns the names of the classes of each cycle. */
  static List<Set<String>> find(Collection<JavaClass> classes) {
    ClassCycles search = new ClassCycles();
    for (JavaClass type : classes) {
      Set<String> used = search.uses.computeIfAbsent(topLevel(type), name -> new HashSet<>());
      for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
        used.add(topLevel(dependency.getTargetClass()));
      }
    }
    for (String name : search.uses.keySet()) {
      if (!search.indexes.containsKey(name)) {
        search.visit(name);
      }
    }
    return search.cycles;
  }

  private static String topLevel(JavaClass type) {
    String name = type.getBaseComponentType().getName();
    int nested = name.indexOf('$');
    return nested < 0 ? name : name.substring(0, nested);
  }

  private void visit(String name) {
    int index = indexes.size();
    indexes.put(name, index);
    lows.put(name, index);
    stack.push(name);
    for (String next : uses.getOrDefault(name, Set.of())) {
      if (!uses.containsKey(next)) {
        continue;
      }
      if (!indexes.containsKey(next)) {
        visit(next);
        lows.merge(name, lows.get(next), Math::min);
      } else if (stack.contains(next)) {
        lows.merge(name, indexes.get(next), Math::min);
      }
    }
    if (lows.get(name) == index) {
      Set<String> cycle = new TreeSet<>();
      String member;
      do {
        member = stack.pop();
        cycle.add(member);
      } while (!member.equals(name));
      if (cycle.size() > 1) {
        cycles.add(cycle);
      }
    }
  }
}
