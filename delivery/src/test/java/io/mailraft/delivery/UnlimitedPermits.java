package io.mailraft.delivery;

import java.util.List;

/** Source of permits that grants every request. */
public final class UnlimitedPermits implements SendPermits {
  @Override
  public int take(List<String> counters, int most) {
    return most;
  }

  @Override
  public void await(List<String> counters, int sends, Runnable room) {
    throw new IllegalStateException("no counter is throttled");
  }

  @Override
  public boolean ready(List<String> counters) {
    return true;
  }

  @Override
  public boolean spent(String warmUpCounter) {
    return false;
  }
}
