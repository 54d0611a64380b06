package io.mailraft.queue.replica;

import com.google.common.collect.Iterators;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.ReadView;
import io.mailraft.runtime.text.TextForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Replicated key-value store in the control group, for small state of the cluster that changes
 * rarely (I10). Each entry belongs to a {@link Namespace}.
 *
 * <p>Reads use the replica of this node and block only for its database. They can be older than
 * writes of other nodes. Writes block until they are committed and this node has applied them.
 * Thread-safe.
 */
public final class KeyValueStore {
  /** Maximum length of a value, in bytes. */
  public static final int VALUE_MAX = 256 << 10;

  /** Maximum length of a key, in bytes. */
  public static final int KEY_MAX = 512;

  /** Maximum size of all values of one write, in bytes. */
  public static final int WRITE_MAX = 1 << 20;

  /** Long enough for an election, and shorter than the timeout of the operator's command. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** Attempts of {@link #commit} while other writers change the same entries. */
  private static final int ATTEMPTS = 20;

  /** Deletions in one write of {@link #deleteUnchanged}. */
  private static final int DELETIONS_MAX = 500;

  private static final TextForm NAMESPACE = TextForm.of("a-z0-9-", 1, 64);

  /** Empty in a store without a cluster. */
  private final Optional<LeaderClient> client;

  private final Supplier<ReadView> view;
  private final ControlStateMachine stateMachine;

  public KeyValueStore(LeaderClient client, ControlStateMachine stateMachine) {
    this(Optional.of(client), () -> client.group().view(), stateMachine);
  }

  private KeyValueStore(
      Optional<LeaderClient> client, Supplier<ReadView> view, ControlStateMachine stateMachine) {
    this.client = client;
    this.view = view;
    this.stateMachine = stateMachine;
  }

  /** Returns the entries of a database without a cluster. Each write fails. */
  public static KeyValueStore readOnly(ReadView view, ControlStateMachine stateMachine) {
    return new KeyValueStore(Optional.empty(), () -> view, stateMachine);
  }

  /** Returns the entry with a key. */
  public <T> Optional<Row<T>> get(Namespace<T> namespace, String key) {
    return namespace.get(view.get(), key);
  }

  /**
   * Returns the value of the entry with a key.
   *
   * @throws UnreadableEntryException if the value is damaged
   */
  public <T> Optional<T> value(Namespace<T> namespace, String key) {
    return get(namespace, key).map(Row::value);
  }

  /** Returns the revision of the entry with a key; 0 if there is none. */
  public long revision(Namespace<?> namespace, String key) {
    return get(namespace, key).map(Row::revision).orElse(0L);
  }

  /** Returns a page of entries, as {@link Namespace#list} describes. */
  public <T> List<Row<T>> list(Namespace<T> namespace, String prefix, String after, int limit) {
    return namespace.list(view.get(), prefix, after, limit);
  }

  /** Returns all entries after a key, as {@link Namespace#all} describes. */
  public <T> Stream<Row<T>> all(Namespace<T> namespace, String after) {
    return namespace.all(view.get(), after);
  }

  /**
   * Writes all changes, or none if a condition is not met. If all changes are deletions, entries
   * that do not exist any more count as deleted by this write.
   *
   * @return false if a condition was not met
   * @throws QueueException if the result is unknown after the timeout, in which case the change may
   *     still be applied later; or if a node of the cluster is too old
   * @throws IllegalArgumentException if a key or value is too long
   */
  public boolean write(List<EntryChange> changes) throws QueueException {
    return changes.isEmpty() || propose(changes);
  }

  /**
   * Waits until the replica of this node has all that was committed before.
   *
   * @throws QueueException as for {@link #write}
   */
  public void catchUp() throws QueueException {
    var _ = propose(List.of());
  }

  /** Returns whether the replica of this node has a restore that is incomplete. */
  public boolean isRestoring() {
    return stateMachine.current().isRestoring();
  }

  /**
   * Refuses a change while a restore is incomplete (I18).
   *
   * @throws QueueException if the replica of this node has such a restore
   */
  public void checkNotRestoring() throws QueueException {
    if (isRestoring()) {
      throw new QueueException(
          Reason.BUSY, RestoreState.INCOMPLETE, "The service is being restored; try again later");
    }
  }

  private LeaderClient leader() throws QueueException {
    return client.orElseThrow(() -> new QueueException(Reason.INVALID, "there is no cluster"));
  }

  private boolean propose(List<EntryChange> changes) throws QueueException {
    if (!RestoreState.allows(changes)) {
      checkNotRestoring();
    }
    WriteEntries write =
        WriteEntries.newBuilder()
            .setToken(ThreadLocalRandom.current().nextLong())
            .addAllChanges(changes)
            .build();
    check(write);
    Optional<CommittedChanges> recorded = CommittedChanges.current();
    List<CommittedChanges.Entry> entries =
        recorded.isPresent() ? CommittedChanges.of(changes, view.get()) : List.of();
    if (leader().decide(Record.newBuilder().setWriteEntries(write).build(), TIMEOUT)
        instanceof ApplyResult.Accepted) {
      recorded.ifPresent(call -> entries.forEach(call::add));
      return true;
    }
    return false;
  }

  /**
   * Checks the names and sizes of a write.
   *
   * @throws IllegalArgumentException if the record must not enter the log
   */
  static void check(WriteEntries write) {
    long bytes = 0;
    for (EntryChange change : write.getChangesList()) {
      if (!NAMESPACE.matches(change.getNamespace())) {
        throw new IllegalArgumentException(
            "invalid namespace of the key-value store: " + change.getNamespace());
      }
      check("key", change.getKeyBytes().size(), KEY_MAX);
      check("value", change.getValue().size(), VALUE_MAX);
      bytes += change.getValue().size();
    }
    check("write", bytes, WRITE_MAX);
  }

  private static void check(String what, long bytes, long limit) {
    if (bytes > limit) {
      throw new IllegalArgumentException(
          what + " of the key-value store has " + bytes + " bytes; the limit is " + limit);
    }
  }

  /**
   * Computation of changes from the current entries.
   *
   * @param <E> exception that refuses the write
   */
  @FunctionalInterface
  public interface Attempt<E extends Exception> {
    /** Returns the changes; none if there is nothing to write. */
    List<EntryChange> changes() throws E;
  }

  /**
   * Computes changes and writes them. Repeats both while other writers change the same entries.
   *
   * @throws QueueException as for {@link #write}, or if the entries change too often
   */
  public <E extends Exception> void commit(Attempt<E> attempt) throws E, QueueException {
    for (int count = 1; ; count++) {
      List<EntryChange> changes = attempt.changes();
      if (write(changes)) {
        return;
      }
      if (count == ATTEMPTS) {
        throw new QueueException(
            Reason.BUSY,
            "entries of " + changes.getFirst().getNamespace() + " change too often; try again");
      }
    }
  }

  /**
   * Change of a value.
   *
   * @param <E> exception that refuses the change
   */
  @FunctionalInterface
  public interface Edit<T, E extends Exception> {
    /** Returns the next value. An empty value stands for a missing entry. */
    Optional<T> apply(Optional<T> current) throws E;
  }

  /** Values of an entry before and after {@link #update}; empty if the entry is missing. */
  public record Updated<T>(Optional<T> before, Optional<T> after) {
    /** Returns whether the entry was written or deleted. */
    public boolean changed() {
      return !before.equals(after);
    }
  }

  /**
   * Replaces the value of an entry by a function of the current value, which can be called several
   * times. Writes nothing if the value stays the same in the replica of this node.
   *
   * @throws QueueException as for {@link #commit}
   * @throws UnreadableEntryException if the current value is damaged
   */
  public <T, E extends Exception> Updated<T> update(
      Namespace<T> namespace, String key, Edit<T, E> edit) throws E, QueueException {
    List<Updated<T>> attempts = new ArrayList<>();
    this.<E>commit(() -> {
      Optional<Row<T>> row = get(namespace, key);
      Optional<T> before = row.map(Row::value);
      Optional<T> after = edit.apply(before);
      attempts.add(new Updated<>(before, after));
      long revision = row.map(Row::revision).orElse(0L);
      return after.equals(before)
          ? List.of()
          : List.of(
              after.isPresent()
                  ? namespace.put(key, after.get(), revision)
                  : namespace.delete(key, revision));
    });
    return attempts.getLast();
  }

  /**
   * Writes an entry, unless the replica of this node has the same value.
   *
   * @throws QueueException as for {@link #commit}
   */
  public <T> void put(Namespace<T> namespace, String key, T value) throws QueueException {
    EntryChange change = namespace.put(key, value, 0);
    if (get(namespace, key).filter(row -> row.bytes().equals(change.getValue())).isEmpty()) {
      overwrite(List.of(change));
    }
  }

  /**
   * Writes changes, whatever the revisions of their entries are.
   *
   * @throws QueueException as for {@link #commit}
   */
  public void overwrite(List<EntryChange> changes) throws QueueException {
    ReadView rows = view.get();
    commit(() -> changes.stream().map(change -> KeyValueTable.overwriting(rows, change)).toList());
  }

  /** Deletes an entry. Has no effect if there is none. */
  public void delete(Namespace<?> namespace, String key) throws QueueException {
    commit(() -> get(namespace, key).map(Row::deletion).stream().toList());
  }

  /**
   * Writes any number of deletions, in parts. A part is skipped if one of its entries was changed
   * meanwhile, so this method suits cleanups that are repeated.
   *
   * @throws QueueException as for {@link #write}
   */
  public void deleteUnchanged(Stream<EntryChange> deletions) throws QueueException {
    Iterator<List<EntryChange>> parts = Iterators.partition(deletions.iterator(), DELETIONS_MAX);
    while (parts.hasNext()) {
      var _ = write(parts.next());
    }
  }

  /**
   * Adds a listener for changes of a namespace that this node has applied. The listener is called
   * on the apply thread and must not block.
   */
  public void onChange(Namespace<?> namespace, KeyValueTable.Listener listener) {
    stateMachine.onEntries(namespace, listener);
  }

  /**
   * Returns whether this node does the tasks of the whole cluster: it leads the control group, and
   * no restore is incomplete (I18). During a leader change, two nodes can return true for a moment,
   * so the writes of such tasks need conditions.
   */
  public boolean leading() {
    return client.filter(own -> own.group().leading()).isPresent() && !isRestoring();
  }
}
