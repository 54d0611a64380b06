package io.mailraft.runtime.task;

/**
 * Code that needs the processor, and waits for nothing but the local disk.
 *
 * @param <T> type of the result
 * @param <E> checked exception of the code
 */
@FunctionalInterface
public interface Computation<T, E extends Exception> {
  /** Returns the result. */
  T compute() throws E;
}
