package io.mailraft.policy.hook;

import io.mailraft.delivery.Claim;
import io.mailraft.runtime.task.Computation;
import io.mailraft.runtime.task.IncidentException;

/**
 * Record of the hooks that are running for deliveries, so that a crash or stall can be attributed.
 */
public interface HookWork {
  /**
   * Calls the hooks for an attempt.
   *
   * @throws IncidentException if the call has no result because of an incident
   */
  <T, E extends Exception> T attemptHooks(Claim claim, Computation<T, E> call)
      throws E, IncidentException, InterruptedException;

  /**
   * Calls the hooks for an outcome.
   *
   * @throws IncidentException if the call was not completed because of an incident
   */
  void outcomeHooks(Claim claim, Runnable call) throws IncidentException;
}
