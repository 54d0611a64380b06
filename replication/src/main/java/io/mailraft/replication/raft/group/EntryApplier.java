package io.mailraft.replication.raft.group;

import com.google.common.base.Ascii;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.memory.HeapPermits;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Writer of log entries to the database of a replica, with a state machine. For one thread. */
public final class EntryApplier {
  /** Number of recipients from which an entry is large. Each needs up to 4 KiB for its rows. */
  private static final int LARGE_RECIPIENTS = 1_000;

  private static final int ERROR_CHARS_MAX = 500;

  static final int LARGE_ENTRY_BYTES = 32 << 20;

  /** Shared by all shards. A permit is held while a large entry is written to the database. */
  private static final HeapPermits LARGE_ENTRIES =
      new HeapPermits(HeapShare.LARGE_ENTRIES, LARGE_ENTRY_BYTES);

  private final GroupSpec spec;
  private final int supportedLevel;
  private Supplier<List<SkippedRecord>> skipped = List::of;
  private long stampMillis;
  private FormatLevel format = FormatLevel.FIRST;

  public EntryApplier(GroupSpec spec) {
    this(spec, Formats.LEVEL);
  }

  /**
   * @param supportedLevel highest format level that the state machine supports
   */
  public EntryApplier(GroupSpec spec, int supportedLevel) {
    this.spec = spec;
    this.supportedLevel = supportedLevel;
  }

  /**
   * Sets the source of the skipped records of all groups. Call this method before the first write.
   */
  public void skip(Supplier<List<SkippedRecord>> records) {
    skipped = records;
  }

  /**
   * Entry whose rows are in the database.
   *
   * @param at position of the entry, with the format level before it
   * @param results results of its records, in order
   */
  public record Written(Entry entry, AppliedPosition at, List<ApplyResult> results) {}

  /**
   * Loads the state machine from a database.
   *
   * @param root directory of the replica, for the error message
   * @throws ApplyException if the database needs a newer version of Mailraft
   */
  public void load(Store store, Path root) {
    AppliedPosition applied = store.applied();
    checkSupported(
        "database of group " + spec.name() + " in " + root,
        applied.level(),
        applied.format().version());
    spec.replicatedState().load(store);
    stampMillis = applied.stampMillis();
    format = applied.format();
  }

  /** Returns the position of an entry that writes no rows. */
  AppliedPosition position(long term, long index) {
    return new AppliedPosition(term, index, stampMillis, format);
  }

  /**
   * Writes the rows of an entry and its position. The caller must call {@link
   * ReplicatedState#applied} afterwards.
   *
   * @throws ApplyException if the entry cannot be applied
   */
  public Written write(LogEntryProto logged, Store store) {
    Entry entry = parse(logged);
    for (SkippedRecord record : skipped.get()) {
      if (record.getIndex() == logged.getIndex() && record.getGroup().equals(spec.name())) {
        entry = RecordSkips.without(entry, record);
      }
    }
    AppliedPosition at =
        new AppliedPosition(
            logged.getTerm(),
            logged.getIndex(),
            Math.max(stampMillis, entry.getStampMillis()),
            format);
    List<ApplyResult> results = writeInTurn(logged, entry, at, store);
    stampMillis = at.stampMillis();
    format = store.applied().format();
    return new Written(entry, at, results);
  }

  /**
   * Returns the number of deliveries that a client's record creates or changes. Their rows need far
   * more heap than the record, which has a few bytes for each.
   */
  static int deliveries(Record record) {
    return record.getStoreMessage().getRecipientsCount()
        + record.getOperation().getDeliveriesCount()
        + record.getReschedule().getDeliveriesCount();
  }

  /** Without turns, a node that catches up would hold the rows of a large entry in each shard. */
  private List<ApplyResult> writeInTurn(
      LogEntryProto logged, Entry entry, AppliedPosition at, Store store) {
    int recipients = 0;
    for (Record record : entry.getRecordsList()) {
      recipients += deliveries(record);
    }
    if (recipients < LARGE_RECIPIENTS) {
      return write(logged, entry, at, store);
    }
    LARGE_ENTRIES.acquire();
    try {
      return write(logged, entry, at, store);
    } finally {
      LARGE_ENTRIES.release();
    }
  }

  private List<ApplyResult> write(
      LogEntryProto logged, Entry entry, AppliedPosition at, Store store) {
    Batch batch = store.begin();
    List<ApplyResult> results;
    try {
      results = spec.replicatedState().apply(entry, at, batch);
    } catch (RuntimeException | StackOverflowError | AssertionError e) {
      if (e instanceof StoreException || !spec.replicatedState().canSkipRecords()) {
        throw e;
      }
      SkippedRecord place =
          SkippedRecord.newBuilder().setGroup(spec.name()).setIndex(at.index()).build();
      FailedRecord.Builder failed = RecordSkips.find(place, entry, part -> fails(part, at, store));
      spec.replicatedState().load(store);
      throw new FailedRecordException(
          failed.setError(Ascii.truncate(e.toString(), ERROR_CHARS_MAX, "...")).build(), e);
    }
    boolean written = false;
    try {
      if (results.size() != entry.getRecordsCount()) {
        throw new ApplyException(
            describe(logged)
                + " has "
                + entry.getRecordsCount()
                + " records, but the state machine returned "
                + results.size()
                + " results");
      }
      store.commit(batch, positionAfter(entry, results, at));
      written = true;
      return results;
    } finally {
      if (!written) {
        spec.replicatedState().abandoned();
      }
    }
  }

  /** Tries an entry on the stored state, and writes nothing. */
  private boolean fails(Entry entry, AppliedPosition at, Store store) {
    ReplicatedState state = spec.replicatedState();
    state.load(store);
    try {
      var _ = state.apply(entry, at, store.begin());
    } catch (StoreException e) {
      throw e;
    } catch (RuntimeException | StackOverflowError | AssertionError _) {
      return true;
    }
    state.abandoned();
    return false;
  }

  /**
   * Returns the position after an entry. It includes the new format level if the entry raises the
   * level.
   */
  private static AppliedPosition positionAfter(
      Entry entry, List<ApplyResult> results, AppliedPosition at) {
    FormatLevel format = at.format();
    for (int i = 0; i < results.size(); i++) {
      RaiseLevel record = entry.getRecords(i).getRaiseLevel();
      if (record.getLevel() > format.number() && results.get(i) instanceof ApplyResult.Accepted) {
        format = new FormatLevel(record.getLevel(), at.index(), record.getVersion());
      }
    }
    return new AppliedPosition(at.term(), at.index(), at.stampMillis(), format);
  }

  private Entry parse(LogEntryProto logged) {
    byte[] data = logged.getStateMachineLogEntry().getLogData().toByteArray();
    Entry entry;
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(data).newCodedInput();
      // Nothing else uses the array, so message bodies can refer to it without a copy.
      in.enableAliasing(true);
      entry = Entry.parseFrom(in);
    } catch (IOException e) {
      throw new ApplyException(describe(logged) + " cannot be parsed: " + e.getMessage(), e);
    }
    for (Record record : entry.getRecordsList()) {
      if (record.getKindCase() == Record.KindCase.KIND_NOT_SET) {
        String kind =
            record.getUnknownFields().asMap().keySet().stream()
                .findFirst()
                .map(number -> "kind " + number)
                .orElse("no kind");
        throw new ApplyException(
            describe(logged)
                + " has a record of "
                + kind
                + ", which this version does not support; start a newer version of Mailraft");
      }
      RaiseLevel raise = record.getRaiseLevel();
      checkSupported(describe(logged), raise.getLevel(), raise.getVersion());
    }
    return entry;
  }

  /** Fails if the log or database needs a newer version than this one. */
  private void checkSupported(String what, int level, String version) {
    if (level > supportedLevel) {
      throw new ApplyException(
          "%s needs format level %d, but this version supports %d; start version %s or newer"
              .formatted(what, level, supportedLevel, version));
    }
  }

  private String describe(LogEntryProto logged) {
    return "entry "
        + logged.getIndex()
        + " (term "
        + logged.getTerm()
        + ") of group "
        + spec.name();
  }
}
