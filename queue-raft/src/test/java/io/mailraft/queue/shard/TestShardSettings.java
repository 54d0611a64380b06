package io.mailraft.queue.shard;

import io.mailraft.queue.model.AccountDirectory;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Settings of shards in tests. */
public final class TestShardSettings {
  private TestShardSettings() {}

  /** Settings of a shard without readers of the event stream and without a limit of lanes. */
  public static ShardSettings of(
      Duration keepCompletedIds,
      Duration uploadTimeout,
      Duration keepTimeline,
      long timelineBytesMax,
      Supplier<Optional<ExpirySettings>> expiry) {
    return new ShardSettings(
        keepCompletedIds,
        uploadTimeout,
        keepTimeline,
        () -> timelineBytesMax,
        expiry,
        Optional::empty,
        () -> Long.MAX_VALUE,
        node -> Set.of(),
        _ -> 1,
        () -> AccountDirectory.NONE,
        Optional::empty,
        () -> 1);
  }
}
