package io.mailraft.queue.recovery;

import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardFactory;
import io.mailraft.queue.shard.OpenMessages;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.statistics.StatisticsCollector;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.host.SalvagedReplica;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backup from the data directory of one stopped node. Uses no network, changes no file, and
 * continues after damage. Not thread-safe.
 */
public final class StoppedBackup {
  private static final Logger LOG = LoggerFactory.getLogger(StoppedBackup.class);
  private static final int SHARDS_MAX = 256;
  private static final int PAGE = 100;

  private final QueueSettings settings;
  private final Path directory;
  private final Consumer<String> lines;
  private final BackupEnd.Builder end = BackupEnd.newBuilder();
  private MemberList members = MemberList.NONE;
  private IntToLongFunction countedBefore = _ -> 0;

  /**
   * @param lines gets the time of the data of each shard, and each part that cannot be read
   */
  public StoppedBackup(QueueSettings settings, Consumer<String> lines) {
    this.settings = settings;
    this.directory = NodeReplicas.directory(settings);
    this.lines = lines;
  }

  /**
   * Writes the state of the cluster, and the queued messages.
   *
   * @param header gets the shards, the format level and the time of the data, before the output
   *     begins
   * @return numbers of written objects and of problems
   * @throws IOException if the directory has no replica, or the output fails
   */
  public BackupEnd write(BackupHeader.Builder header, BackupWriter.Output output)
      throws IOException, InterruptedException {
    try (CurrentMembers known = CurrentMembers.open(directory, MemberList.NONE)) {
      members = known.list();
    } catch (IOException | StoreException | ApplyException e) {
      LOG.debug("using the members of the control group", e);
    }
    Optional<Path> control = find("control");
    if (control.isEmpty() && storedShards() == 0) {
      throw new IOException(
          "%s has no data of cluster %s; if cluster.name differs, add the settings of the node with -c FILE"
              .formatted(directory, settings.cluster().name()));
    }
    ControlStateMachine state = new ControlStateMachine();
    try (SalvagedReplica replica =
        open(control.orElse(directory.resolve("control")), ShardFactory.group(state))) {
      Store rows = replica.read();
      members =
          state.current().members().version() > members.version()
              ? state.current().members()
              : members;
      header
          .setQueue(true)
          .setShards(shards())
          .setLevel(rows.applied().level())
          .setOutdated("it has the data of a stopped node");
      if (rows.applied().stampMillis() > 0) {
        header.setCreatedMillis(rows.applied().stampMillis());
      }
      output.begin();
      if (state.current().isRestoring()) {
        report("all data: " + RestoreState.INCOMPLETE);
      }
      read(replica, () -> countedBefore = StatisticsCollector.countedBefore(rows))
          .ifPresent(error -> report("control: positions of the statistics: " + error));
      read(replica, () -> BackupWriter.writeEntries(rows, output, end))
          .ifPresent(error -> report("control: accounts, keys and other entries: " + error));
      read(replica, () -> BackupWriter.writeDocuments(new DocumentHistory(rows), output, end))
          .ifPresent(error -> report("control: cluster document: " + error));
    }
    ShardFactory factory = ShardFactory.ofIdleNode(settings, InstantSource.system(), state);
    for (int number = 0; number < header.getShards(); number++) {
      try (Shard shard = factory.create(number)) {
        writeShard(shard, output);
      }
    }
    return end.build();
  }

  private Optional<Path> find(String group) {
    return SalvagedReplica.find(directory, settings.cluster().name(), group, members);
  }

  private int storedShards() {
    return ShardFactory.groups(SHARDS_MAX).stream()
        .filter(group -> find(group).isPresent())
        .mapToInt(group -> ShardFactory.number(group) + 1)
        .max()
        .orElse(0);
  }

  private int shards() {
    int opened = 1;
    try {
      opened = StorageMembership.groups(directory).size() - 1;
    } catch (IOException e) {
      LOG.debug("the number of opened shards is unknown", e);
    }
    return Collections.max(
        List.of(1, opened, storedShards(), members.shards(), members.placement().shards().size()));
  }

  private SalvagedReplica open(Path replica, GroupSpec group) throws IOException {
    return new SalvagedReplica(
        replica, group, members, problem -> report(group.name() + ": " + problem));
  }

  private void report(String problem) {
    end.setUnreadable(end.getUnreadable() + 1);
    lines.accept("cannot read " + problem);
  }

  private interface Read {
    void run() throws IOException, InterruptedException;
  }

  /** Returns the error if the data is damaged. Errors of the output end the backup. */
  private static Optional<String> read(SalvagedReplica replica, Read read)
      throws IOException, InterruptedException {
    try {
      read.run();
      return Optional.empty();
    } catch (StoreException
        | ApplyException
        | NoSuchElementException
        | UnreadableEntryException e) {
      return Optional.of(replica.describe(e));
    }
  }

  private void writeShard(Shard shard, BackupWriter.Output output)
      throws IOException, InterruptedException {
    GroupSpec group = ShardFactory.group(shard);
    Optional<Path> found = find(group.name());
    if (found.isEmpty()
        || members
            .placement()
            .nodes(group.name())
            .filter(nodes -> nodes.copying().contains(settings.node().id()))
            .isPresent()) {
      report(
          group.name()
              + ": this node has no complete replica"
              + members
                  .placement()
                  .nodes(group.name())
                  .map(nodes -> "; it is stored on " + String.join(", ", nodes.complete()))
                  .orElse(""));
    }
    if (found.isEmpty()) {
      return;
    }
    try (SalvagedReplica replica = open(found.get(), group)) {

      MessageCopy copy = new MessageCopy(shard, replica, output);
      Store rows = replica.read();
      if (rows.applied().stampMillis() > 0) {
        lines.accept(
            group.name() + ": data as of " + Instant.ofEpochMilli(rows.applied().stampMillis()));
      }
      long[] written = copy.write(rows, _ -> true);
      boolean lacksIds = copy.isListDamaged || !replica.isLogApplied();
      if (lacksIds || !copy.unreadable.isEmpty()) {
        // The log has a second copy of recent mail.
        Arrays.sort(written);
        var _ =
            copy.write(
                replica.readLog(),
                id ->
                    lacksIds
                        ? Arrays.binarySearch(written, id.stem()) < 0
                        : copy.unreadable.containsKey(id));
      }
      copy.unreadable.forEach(
          (id, error) -> report(group.name() + ": message " + id + ": " + error));
    }
  }

  /** Writer of the readable messages of one shard. */
  private final class MessageCopy {
    private final Shard shard;
    private final SalvagedReplica replica;
    private final BackupWriter.Output output;
    private final Map<MessageId, String> unreadable = new TreeMap<>();
    private boolean isListDamaged;

    MessageCopy(Shard shard, SalvagedReplica replica, BackupWriter.Output output) {
      this.shard = shard;
      this.replica = replica;
      this.output = output;
    }

    /** Returns the stems of the ids that it has read completely. */
    long[] write(ReadView rows, Predicate<MessageId> isWanted)
        throws IOException, InterruptedException {
      OpenMessages messages = new OpenMessages(StoreException::new, rows);
      LongStream.Builder written = LongStream.builder();
      for (List<MessageId> page = page(messages, 0);
          !page.isEmpty();
          page = page(messages, page.getLast().stem())) {
        for (MessageId id : page.stream().filter(isWanted).toList()) {
          // A restore and an export ignore chunks without a message, and repeated ones.
          read(
                  replica,
                  () ->
                      BackupWriter.writeMessage(
                          messages, id, countedBefore.applyAsLong(shard.number()), output, end))
              .ifPresentOrElse(
                  error -> unreadable.put(id, error),
                  () -> {
                    unreadable.remove(id);
                    written.add(id.stem());
                  });
        }
      }
      return written.build().toArray();
    }

    /** Returns the next ids after a stem. Searches the end of a damaged range. */
    private List<MessageId> page(OpenMessages messages, long after) {
      Optional<List<MessageId>> page =
          list(messages, after, PAGE).or(() -> list(messages, after, 1));
      if (page.isPresent()) {
        return page.get();
      }
      isListDamaged = true;
      long damaged = after;
      long readable = Long.MAX_VALUE;
      // The step doubles until a read succeeds. The rest is a bisection.
      while (readable - damaged > 1) {
        long next = damaged + Math.min(damaged - after + 1, (readable - damaged) / 2);
        if (list(messages, next, 1).isPresent()) {
          readable = next;
        } else {
          damaged = next;
        }
      }
      List<MessageId> rest = list(messages, readable, 1).orElse(List.of());
      report(
          ShardFactory.group(shard).name()
              + ": the list of messages is damaged from "
              + (after == 0 ? "its start" : new MessageId(after, shard.number()))
              + " to "
              + (rest.isEmpty() ? "its end" : rest.getFirst()));
      return rest;
    }

    private Optional<List<MessageId>> list(OpenMessages messages, long after, int limit) {
      try {
        return Optional.of(messages.list(Optional.of(new MessageId(after, shard.number())), limit));
      } catch (StoreException e) {
        LOG.debug("cannot list messages", e);
        return Optional.empty();
      }
    }
  }
}
