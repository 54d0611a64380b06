package io.mailraft.delivery;

import io.mailraft.runtime.task.Computation;
import io.mailraft.runtime.task.ComputePool;
import java.io.IOException;

/** Runner of the computations on the content of claimed messages (I13). */
public interface ContentWork {
  /** Runs computations in the pool, without a record of their messages. */
  ContentWork UNRECORDED =
      new ContentWork() {
        @Override
        public <T> T run(Claim claim, String name, Computation<T, IOException> computation)
            throws IOException {
          return ComputePool.DELIVERY.run(name, computation);
        }
      };

  /**
   * Runs a computation and waits for its result.
   *
   * @param name what is computed, like "conversion"
   * @throws IOException if the computation throws it, or has no result
   */
  <T> T run(Claim claim, String name, Computation<T, IOException> computation) throws IOException;
}
