package io.mailraft.ingress.http.v1;

import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.MustacheException;
import com.samskivert.mustache.Template;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the work of the templates of one message. Each lookup of a value, each iteration of a
 * section and each written value is a step. Nested sections therefore always terminate. Values are
 * found only in maps, by name, so templates cannot reach anything else. Used by one thread.
 */
final class TemplateBudget implements Mustache.Collector, Mustache.Formatter {
  /** Limit of steps for all templates of a message. */
  static final int STEPS_MAX = 250_000;

  /**
   * Steps after which the thread yields, because a virtual thread otherwise occupies its carrier
   * thread.
   */
  private static final int YIELD_STEPS = 4_096;

  /** Names cost more steps if they are longer, because a lookup reads the complete name. */
  private static final int CHARS_PER_STEP = 16;

  /** The library passes comments without a call of this class, so each iteration pays for them. */
  private static final int COMMENTS_PER_STEP = 4;

  private int iterationSteps = 1;
  private int steps;
  private int stepsSinceYield;

  private final Mustache.VariableFetcher mapFetcher =
      (context, name) -> {
        chargeLookup(name);
        Map<?, ?> map = (Map<?, ?>) context;
        return map.containsKey(name) ? map.get(name) : Template.NO_FETCHER_FOUND;
      };

  private final Mustache.VariableFetcher emptyFetcher =
      (_, name) -> {
        chargeLookup(name);
        return Template.NO_FETCHER_FOUND;
      };

  /** Announces the template that is merged next. */
  void beginTemplate(int comments) {
    iterationSteps = 1 + comments / COMMENTS_PER_STEP;
  }

  private void chargeLookup(String name) {
    charge(1 + name.length() / CHARS_PER_STEP);
  }

  private void charge(int cost) {
    steps += cost;
    if (steps > STEPS_MAX) {
      // Keeps the budget exhausted, because the library may continue after an exception.
      steps = STEPS_MAX + 1;
      throw new MustacheException("too many steps");
    }
    stepsSinceYield += cost;
    if (stepsSinceYield >= YIELD_STEPS) {
      stepsSinceYield = 0;
      yieldThread();
    }
  }

  // Only a hint for fairness between virtual threads; correctness does not depend on it.
  @SuppressWarnings("ThreadPriorityCheck")
  private static void yieldThread() {
    if (Thread.currentThread().isInterrupted()) {
      throw new MustacheException("interrupted");
    }
    Thread.yield();
  }

  /** Returns whether the budget is exhausted. */
  boolean isExhausted() {
    return steps > STEPS_MAX;
  }

  @Override
  public Mustache.VariableFetcher createFetcher(Object context, String name) {
    return context instanceof Map<?, ?> ? mapFetcher : emptyFetcher;
  }

  /** Called for each section. */
  @Override
  // The library expects null for values that are not lists.
  @SuppressWarnings("NullAway")
  public Iterator<?> toIterator(Object value) {
    charge(1);
    if (!(value instanceof Iterable<?> list)) {
      return null;
    }
    Iterator<?> elements = list.iterator();
    return new Iterator<Object>() {
      @Override
      public boolean hasNext() {
        return elements.hasNext();
      }

      @Override
      public Object next() {
        charge(iterationSteps);
        return elements.next();
      }
    };
  }

  @Override
  public String format(Object value) {
    charge(1);
    return String.valueOf(value);
  }

  /**
   * Returns a cache that keeps nothing. The keys of the library are not comparable, so names with
   * the same hash code would need quadratic time.
   */
  @Override
  public <K, V> Map<K, V> createFetcherCache() {
    return new LinkedHashMap<>() {
      private static final long serialVersionUID = 1;

      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return true;
      }
    };
  }
}
