package io.mailraft.replication.raft.host;

import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.RecoveredShard;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Change of the files of a node after the recovery of a shard. The node that the recovery names
 * creates the first replica of the new group. Each node moves its old replica out of the storage.
 *
 * <p>Crash safety: the list with the recovery is on disk before. The new replica is complete before
 * it gets its name, and the old one is moved last. Each start repeats the missing steps.
 */
final class ShardReplacement {

  private static final Logger LOG = LoggerFactory.getLogger(ShardReplacement.class);

  private final RaftHostSettings settings;
  private final StorageMembership membership;
  private final MemberList list;
  private final String group;
  private final RecoveredShard recovery;

  ShardReplacement(
      RaftHostSettings settings, StorageMembership membership, MemberList list, String group) {
    this.settings = settings;
    this.membership = membership;
    this.list = list;
    this.group = group;
    this.recovery = Objects.requireNonNull(list.recoveries().get(group));
  }

  /**
   * Performs the missing steps. No replica of the shard may be open.
   *
   * @param scratch the shard with a state machine that nothing else uses
   * @param lost first record of a shard that is given up
   */
  void run(
      GroupSpec scratch, Record lost, RocksMemory memory, Consumer<FailedRecord> onFailedRecord)
      throws IOException {
    Path present = GroupDirectories.present(settings, list, group);
    List<Path> superseded = GroupDirectories.superseded(settings, list, group);
    // If the storage lists the group without an old replica, the new one existed and was deleted.
    boolean creates =
        recovery.node().equals(settings.node())
            && recovery.storage() == membership.storage().getNumber()
            && !Files.exists(present)
            && (!superseded.isEmpty()
                || (recovery.givenUp() && !membership.groups().contains(group)));
    if (creates) {
      try {
        create(present, superseded, scratch, lost, memory);
      } catch (FailedRecordException e) {
        LOG.error(
            "cannot recover a shard; see {}",
            ShellCommand.inQuotes("mailraft shard skip-record %s", group),
            e);
        onFailedRecord.accept(e.record());
        return;
      } catch (IOException | StoreException | ApplyException e) {
        // The node continues, because the other groups can need it for their majority.
        LOG.error(
            "cannot recover a shard; solve the cause and restart this node, or run {}",
            ShellCommand.inQuotes("mailraft shard give-up %s", group),
            e);
        return;
      }
    }
    if (!superseded.isEmpty() && !Files.exists(present)) {
      membership.removeGroup(group);
    }
    for (Path old : superseded) {
      moveAside(old);
    }
  }

  private void create(
      Path present, List<Path> superseded, GroupSpec scratch, Record lost, RocksMemory memory)
      throws IOException {
    // With its final name, because the checksum of the vote includes it.
    Path temporary = settings.directory().resolve(group + ".new");
    Path created = temporary.resolve(present.getFileName()).toAbsolutePath();
    DurableFiles.remove(temporary);
    try (ContinuedReplica replica =
        recovery.givenUp()
            ? ContinuedReplica.empty(created, scratch, memory)
            : ContinuedReplica.of(superseded.getLast(), created, scratch, list, memory)) {
      replica.finish(
          TermIndex.valueOf(
              RaftRecovery.next(replica.end().term(), RaftRecovery.TERM_STEP),
              recovery.firstIndex()),
          0, // During a start, the time of the cluster is not known yet.
          recovery.givenUp() ? List.of(lost) : List.of(),
          settings.node());
    }
    DurableFiles.syncTree(created);
    Files.move(created, present);
    DurableFiles.sync(settings.directory());
    DurableFiles.remove(temporary);
    LOG.warn("shard continues on this node group={} empty={}", group, recovery.givenUp());
  }

  private void moveAside(Path old) throws IOException {
    int number = 1;
    while (Files.exists(aside(number))) {
      number++;
    }
    Files.move(old, aside(number));
    DurableFiles.sync(settings.directory());
    LOG.warn(
        "replica from before the recovery of its shard moved group={} directory={}",
        group,
        aside(number));
  }

  private Path aside(int number) {
    return settings.directory().resolveSibling(group + ".old-" + number);
  }
}
