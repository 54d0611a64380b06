package io.mailraft.runtime.task;

/** Effects of a shortage of CPU time. */
public enum Overload {
  /** No delivery is affected. */
  NONE,
  /** Less mail leaves than the node could deliver. */
  SLOWS_DELIVERY,
  /** Mail with the priority high is late. */
  DELAYS_URGENT_MAIL
}
