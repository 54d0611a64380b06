package io.mailraft.queue.shard;

import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.shard.row.Lane;
import java.util.function.Supplier;

/** Filter for lanes that must not be claimed, because their domain or account is suspended. */
final class SuspensionFilter {
  private final Supplier<SuspendedTargets> source;
  private SuspendedTargets last = SuspendedTargets.NONE;

  SuspensionFilter(Supplier<SuspendedTargets> source) {
    this.source = source;
  }

  /** Returns whether the suspensions have changed since the last call. Called by one thread. */
  boolean hasChanged() {
    SuspendedTargets before = last;
    last = source.get();
    return before != last;
  }

  boolean isSuspended(Lane lane) {
    SuspendedTargets now = source.get();
    return now.find(Kind.DOMAIN, lane.domain()).isPresent()
        || (now.hasAccounts()
            && now.find(Kind.ACCOUNT, lane.flow().sender().userName()).isPresent());
  }
}
