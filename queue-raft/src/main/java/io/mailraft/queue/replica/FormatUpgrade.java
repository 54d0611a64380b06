package io.mailraft.queue.replica;

import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that raises the format level of the groups that this node leads: that of the control group
 * once every node that ever joined supports the next level, that of a shard to the level of the
 * control group.
 */
public final class FormatUpgrade implements RaftGroupHandle.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrade.class);

  private final List<RaftGroupHandle> groups;
  private final ShardAvailability availability;
  private final ControlStateMachine control;
  private final String version;

  /**
   * @param groups the control group, then the shards; can grow
   * @param version version of this node, which error messages of older nodes name
   */
  FormatUpgrade(
      List<RaftGroupHandle> groups,
      ShardAvailability availability,
      ControlStateMachine control,
      String version) {
    this.availability = availability;
    this.groups = groups;
    this.control = control;
    this.version = version;
  }

  /** Registers for leader changes and changes of the control group, which can raise a level. */
  void start() {
    groups.forEach(group -> group.onLeadership(this));
    control.onChange(view -> raise());
  }

  /**
   * Returns whether every group of this node has the highest level that all nodes support. Shards
   * that are out do not count.
   */
  public boolean isComplete() {
    int common = common();
    return IntStream.range(0, groups.size())
        .filter(group -> group == 0 || !availability.isOut(group - 1))
        .allMatch(group -> groups.get(group).applied().level() >= common);
  }

  /** Returns the highest level that all nodes support. */
  private int common() {
    return Math.min(Formats.LEVEL, control.current().level());
  }

  /** Proposes the level changes that are due. The next call repeats a lost proposal. */
  void raise() {
    raise(groups.getFirst(), common());
    int level = groups.getFirst().applied().level();
    groups.stream().skip(1).forEach(shard -> raise(shard, level));
  }

  private void raise(RaftGroupHandle group, int level) {
    if (level <= group.applied().level() || !group.leading()) {
      return;
    }
    Record record =
        Record.newBuilder()
            .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level).setVersion(version))
            .build();
    var _ =
        group
            .propose(record)
            .whenComplete((result, failure) -> {
              if (failure == null) {
                LOG.info("format level raised group={} level={}", group.name(), level);
              } else {
                LOG.debug("format level not raised, retrying group={}", group.name(), failure);
              }
            });
  }

  @Override
  public void leading(long term) {
    raise();
  }

  @Override
  public void following(Optional<String> leader) {
    // The leader raises the level.
  }
}
