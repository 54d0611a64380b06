package io.mailraft.queue.replica;

import io.mailraft.config.document.CurrentSettings;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.shard.ExpirySettings;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardSettings;
import io.mailraft.queue.shard.UnreadEvents;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Factory of the shards of this node. They are not yet bound to their Raft groups.
 *
 * @param document returns the current cluster document; empty until this node has read one
 * @param unread returns the events of a shard that webhooks or the delivery log still need
 * @param traffic counts the results of deliveries
 * @param number returns the number of shards, which share the space for timelines and lanes
 * @param unreachedZones returns the zones whose receivers the node with a name does not reach
 * @param weights returns the weight of the account with an id
 * @param accounts returns the accounts of the cluster
 * @param assignments returns the assignment of zones to nodes
 * @param tasks runs the tasks of the leaders
 */
public record ShardFactory(
    QueueSettings settings,
    InstantSource clock,
    ControlStateMachine control,
    CurrentSettings document,
    IntFunction<Optional<UnreadEvents>> unread,
    TrafficHistory traffic,
    IntSupplier number,
    Function<String, Set<String>> unreachedZones,
    ToIntFunction<String> weights,
    Supplier<AccountDirectory> accounts,
    Supplier<Optional<Assignments>> assignments,
    PeriodicTasks tasks) {
  private static final String GROUP = "shard-";

  /** Creates a factory for replicas that do not deliver mail. */
  public static ShardFactory ofIdleNode(
      QueueSettings settings, InstantSource clock, ControlStateMachine control) {
    return new ShardFactory(
        settings,
        clock,
        control,
        Optional::empty,
        shard -> Optional.empty(),
        new TrafficHistory(),
        () -> 1,
        node -> Set.of(),
        account -> 1,
        () -> AccountDirectory.NONE,
        Optional::empty,
        new PeriodicTasks());
  }

  /** Returns a factory of shards that have no effect on this node. */
  ShardFactory idle() {
    return ofIdleNode(settings, clock, new ControlStateMachine());
  }

  /** All replicas keep the domains that the leader admits, also those on smaller machines. */
  static long smallestHeap(Collection<NodeRecord> nodes) {
    return nodes.stream()
        .mapToLong(node -> node.addresses().getHeapBytes())
        .filter(bytes -> bytes > 0)
        .reduce(HeapShare.heapBytes(), Math::min);
  }

  public Shard create(int shard) {
    return new Shard(
        shard,
        settings.node().id(),
        new ShardSettings(
            settings.queue().keepCompletedIds(),
            settings.queue().uploadTimeout(),
            settings.queue().timeline().keep(),
            () -> settings.queue().timeline().maxBytes() / number.getAsInt(),
            () -> document.get().map(found -> new ExpirySettings(found, settings.receivers())),
            () -> unread.apply(shard),
            () ->
                HeapShare.QUEUED_DOMAINS.limit(smallestHeap(control.current().nodes().values()))
                    / number.getAsInt(),
            unreachedZones,
            weights,
            accounts,
            assignments,
            number),
        clock,
        control,
        traffic,
        tasks);
  }

  /** Returns the specification of the control group. */
  public static GroupSpec group(ControlStateMachine control) {
    return new GroupSpec("control", control);
  }

  /** Returns the specification of the group of a shard. */
  public static GroupSpec group(Shard shard) {
    return new GroupSpec(GROUP + shard.number(), shard.replicatedState());
  }

  /** Returns the names of the groups of the first shards, in order. */
  public static List<String> groups(int shards) {
    return IntStream.range(0, shards).mapToObj(shard -> GROUP + shard).toList();
  }

  /** Returns the number of the shard with a group of this name. */
  public static int number(String group) {
    return Integer.parseInt(group.substring(GROUP.length()));
  }
}
