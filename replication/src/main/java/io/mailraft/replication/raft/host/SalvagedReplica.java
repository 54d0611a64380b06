package io.mailraft.replication.raft.host;

import io.mailraft.api.log.SkippedRecord;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.group.CommittedIndexFile;
import io.mailraft.replication.raft.group.EntryApplier;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.ratis.LogEntries;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * State of a stopped replica, as far as its files can be read. Changes none of them, so the disk
 * can be full or read-only. Not thread-safe.
 *
 * <p>All entries of the log count as committed, as in a {@link RaftRecovery}. They are applied to a
 * temporary database, which has symbolic links to the tables of the replica.
 */
public final class SalvagedReplica implements AutoCloseable {
  private final Path replica;
  private final GroupSpec group;
  private final List<SkippedRecord> skipped;
  private final Consumer<String> problems;
  private final Path temporary;
  private final RocksMemory memory = new RocksMemory(RocksMemory.DEFAULT_BYTES);
  private @Nullable RocksStore store;
  private long lastIndex;
  private boolean isLogApplied;

  /**
   * @param replica result of {@link #find}
   * @param group the group, with a state machine that nothing else uses
   * @param problems gets a line for each file or entry that cannot be read or applied
   */
  public SalvagedReplica(
      Path replica, GroupSpec group, MemberList members, Consumer<String> problems)
      throws IOException {
    this.replica = replica;
    this.group = group;
    this.skipped = new ArrayList<>(members.skipped());
    this.problems = problems;
    this.temporary = Files.createTempDirectory("mailraft-backup-");
  }

  /** Returns the newest directory of a group in a storage; empty if there is none. */
  public static Optional<Path> find(
      Path storage, String cluster, String group, MemberList members) {
    return LongStream.iterate(
            members.firstIndex(group),
            index -> index >= 0,
            index -> index - RaftRecovery.INDEX_STEP)
        .mapToObj(index -> GroupDirectories.of(storage, RaftHost.id(cluster, group, index)))
        .filter(Files::isDirectory)
        .findFirst();
  }

  /**
   * Returns the newest readable database or snapshot, with the rest of the log. Closes the previous
   * result.
   */
  public Store read() throws IOException {
    List<Path> sources = new ArrayList<>(List.of(replica.resolve("db")));
    try {
      sources.addAll(DurableFiles.list(replica.resolve("sm")));
    } catch (IOException | UncheckedIOException e) {
      problems.accept("the snapshots: " + e);
    }
    List<Path> newest = List.of();
    long newestIndex = -1;
    for (Path source : sources) {
      try {
        List<Path> files = DurableFiles.list(source);
        long index = open(files).applied().index();
        if (index > newestIndex) {
          newest = files;
          newestIndex = index;
        }
      } catch (IOException | UncheckedIOException | StoreException e) {
        problems.accept(source + ": " + describe(e));
      }
    }
    Store rows = applyLog(open(newest), problems);
    if (lastIndex < 0) {
      problems.accept("this node has no readable data of it");
    }
    return rows;
  }

  /** Returns false if {@link #read} has ended before the end of the log. */
  public boolean isLogApplied() {
    return isLogApplied;
  }

  /** Returns what the log alone contains. Reports no problems. Closes the previous result. */
  public Store readLog() throws IOException {
    return applyLog(open(List.of()), _ -> {});
  }

  /** Returns the text of a failed read, with the real place of the files. */
  public String describe(Exception error) {
    return (error instanceof CorruptStoreException damaged
            ? damaged.damage()
            : String.valueOf(error.getMessage()))
        .replace(temporary.toString(), replica.toString());
  }

  private Store open(List<Path> files) throws IOException {
    closeStore();
    Path copy = temporary.resolve("db");
    DurableFiles.remove(copy);
    Files.createDirectory(copy);
    for (Path file : files) {
      String name = file.getFileName().toString();
      if (name.endsWith(".sst") || name.endsWith(".blob")) {
        Files.createSymbolicLink(copy.resolve(name), file);
      } else if (name.equals("CURRENT") || name.startsWith("MANIFEST")) {
        Files.write(copy.resolve(name), DurableFiles.read(file));
      }
    }
    store = RocksStore.openDamaged(copy, group.replicatedState().tables(), memory);
    return store;
  }

  private Store applyLog(Store into, Consumer<String> report) {
    EntryApplier applier = new EntryApplier(group);
    applier.skip(() -> skipped);
    lastIndex = into.applied().index();
    try {
      applier.load(into, replica);
      LogEntries.readDamaged(
          replica.resolve("current"),
          lastIndex,
          RatisProperties.APPEND_BYTES_MAX,
          logged -> {
            reportGap(logged.getIndex() - 1, report);
            if (logged.hasStateMachineLogEntry()) {
              apply(applier, logged, into, report);
            }
            lastIndex = logged.getIndex();
          },
          report);
      isLogApplied = true;
      long committed = new CommittedIndexFile(replica).index();
      reportGap(committed, report);
      if (committed < 0 && lastIndex >= 0) {
        report.accept("the file log-mark, so the loss of the end of the log would not be noticed");
      }
    } catch (IOException | RuntimeException e) {
      report.accept("the log after entry " + lastIndex + " cannot be applied: " + describe(e));
    }
    return into;
  }

  private void reportGap(long expectedIndex, Consumer<String> report) {
    if (lastIndex < expectedIndex) {
      report.accept(
          "the log entries "
              + (lastIndex + 1)
              + " to "
              + expectedIndex
              + " are damaged or missing");
    }
  }

  private void apply(
      EntryApplier applier, LogEntryProto logged, Store into, Consumer<String> report) {
    while (true) {
      try {
        group.replicatedState().applied(applier.write(logged, into).at());
        return;
      } catch (FailedRecordException e) {
        report.accept(describe(e));
        if (e.record().getKind().isEmpty() || skipped.contains(e.record().getPlace())) {
          return;
        }
        skipped.add(e.record().getPlace());
      }
    }
  }

  private void closeStore() {
    if (store != null) {
      store.close();
    }
  }

  @Override
  public void close() throws IOException {
    closeStore();
    memory.close();
    DurableFiles.remove(temporary);
  }
}
