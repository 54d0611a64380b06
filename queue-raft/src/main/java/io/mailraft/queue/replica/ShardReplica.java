package io.mailraft.queue.replica;

import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.queue.remote.ShardGroup;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.store.CorruptStoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Life cycle of this node's replica of one shard. It is opened, replaced and deleted as the list of
 * members requires. After a failed record, it stays closed until an operator skips this record. For
 * one thread at a time.
 */
final class ShardReplica {
  private static final Logger LOG = LoggerFactory.getLogger(ShardReplica.class);
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

  private final String self;
  private final String name;
  private final Shard shard;
  private final ShardGroup group;
  private final RaftHost host;
  private final CurrentMembers members;
  private final ShardFactory factory;
  private volatile Optional<FailedRecord> failed = Optional.empty();

  ShardReplica(
      String self,
      Shard shard,
      ShardGroup group,
      RaftHost host,
      CurrentMembers members,
      ShardFactory factory) {
    this.self = self;
    this.name = group.name();
    this.shard = shard;
    this.group = group;
    this.host = host;
    this.members = members;
    this.factory = factory;
  }

  ShardGroup group() {
    return group;
  }

  /** Returns the record for which the replica is closed. Any thread can call this method. */
  Optional<FailedRecord> failedRecord() {
    return failed;
  }

  /**
   * Completes the changes that this node has missed. The replica must not be open yet.
   *
   * @return whether this node has a replica; if not, it uses those of other nodes
   */
  boolean prepare() {
    MemberList list = members.list();
    if (group.isSuperseded()) {
      replace();
    }
    if (list.version() > 0 && list.isOutside(self, name)) {
      delete();
    }
    if (members.list().hasReplica(self, name) && host.canOpen(name)) {
      return true;
    }
    LOG.info("shard has no replica on this node group={}", name);
    group.useRemote();
    return false;
  }

  /** Returns whether {@link #follow} has work. */
  boolean isDue() {
    MemberList list = members.list();
    return group.isSuperseded()
        || isCopying(list)
        || isSurplus(list)
        || host.failedRecord(name).isPresent()
        || failed.isPresent()
        || hasMissedSkip(list);
  }

  /**
   * Performs the next step. Waits for the disk.
   *
   * @return whether this node has begun to use its own replica
   */
  boolean follow() {
    // Read first, so that a replica from before a recovery is moved aside, and never deleted.
    MemberList list = members.list();
    if (group.isSuperseded()) {
      group.useRemote();
      replace();
    }
    reviewFailure(list);
    if (isSurplus(list)) {
      leave(list);
    }
    return isCopying(list) && host.canOpen(name) && copy();
  }

  private void reviewFailure(MemberList list) {
    if (host.failedRecord(name).isPresent()) {
      failed = host.failedRecord(name);
      group.useRemote();
      group.replace(host.closeReplica(ShardFactory.group(shard)));
    }
    Optional<SkippedRecord> skipped =
        failed.map(FailedRecord::getPlace).filter(list.skipped()::contains);
    if (skipped.filter(record -> record.getIndex() < list.firstIndex(name)).isPresent()) {
      replace();
    } else if (skipped.isPresent() && host.open(name)) {
      LOG.warn("replica continues without a skipped record group={}", name);
      failed = Optional.empty();
      if (list.hasReplica(self, name)) {
        group.resumeReplica();
      }
    }
    if (hasMissedSkip(list)) {
      host.group(name)
          .stop(
              new CorruptStoreException(
                  "the replica of " + name,
                  "it has applied a record that the other replicas have skipped"));
    }
  }

  /** A node that was down during a skip can have a version that applies the record (I8). */
  private boolean hasMissedSkip(MemberList list) {
    long applied = host.group(name).applied().index();
    List<Long> indexes =
        list.skipped().stream()
            .filter(record -> record.getGroup().equals(name))
            .map(SkippedRecord::getIndex)
            .filter(index -> index >= list.firstIndex(name) && index <= applied)
            .toList();
    return indexes.stream()
        .anyMatch(index -> Collections.frequency(indexes, index) > shard.skippedRecords(index));
  }

  /** Follows the recovery of the shard. */
  private void replace() {
    MemberList list = members.list();
    long firstIndex = list.firstIndex(name);
    failed = Optional.empty();
    try (Shard scratch = factory.idle().create(shard.number())) {
      group.replace(
          host.replace(
              ShardFactory.group(shard),
              ShardFactory.group(scratch),
              Shard.eventsLostBefore(firstIndex),
              list,
              record -> failed = Optional.of(record)),
          firstIndex);
    }
  }

  private boolean isCopying(MemberList list) {
    return group.isRemote()
        && failed.isEmpty()
        && !list.isLeaving(self, name)
        && (list.replicas(name).contains(self) || list.hasReplica(self, name));
  }

  private boolean copy() {
    if (!host.isOpen(name)) {
      LOG.info("copying a shard group={}", name);
      if (!host.open(name)) {
        return false;
      }
    }
    boolean isComplete = group.useReplica();
    if (isComplete) {
      LOG.info("shard copied group={}", name);
    }
    return isComplete;
  }

  private boolean isSurplus(MemberList list) {
    return (host.isOpen(name) || failed.isPresent())
        && list.version() > 0
        && (list.isLeaving(self, name) || list.isOutside(self, name));
  }

  /** Reads stop before the leader removes the replica, because it then gets no more entries. */
  private void leave(MemberList list) {
    RaftGroupHandle replica = host.group(name);
    if (list.isOutside(self, name)) {
      delete();
    } else if (replica.leading()) {
      List<String> others = new ArrayList<>(list.replicas(name));
      others.removeIf(node -> !list.hasReplica(node, name));
      Collections.shuffle(others); // The next step tries another node if this one is behind.
      host.upToDate(name, others, -1)
          .ifPresent(next -> host.transferLeadership(name, next, TRANSFER_TIMEOUT));
    } else {
      group.useRemote();
    }
  }

  private void delete() {
    failed = Optional.empty();
    group.useRemote();
    group.replace(host.delete(ShardFactory.group(shard)));
  }
}
