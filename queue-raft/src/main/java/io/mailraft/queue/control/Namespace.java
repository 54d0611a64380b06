package io.mailraft.queue.control;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredEntry;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Namespace of the key-value store: its name, the type of its values, and how backups treat them.
 * The class that owns the entries declares it as a constant. Immutable.
 *
 * <p>Each entry stores its treatment, so backup and restore need no list of the namespaces of other
 * modules. A value is parsed only when it is used, so a damaged entry can still be replaced.
 *
 * @param <T> type of the values; immutable, and with {@code equals}
 */
public final class Namespace<T> {
  /** Entries that {@link #all} reads at a time. */
  private static final int PAGE = 200;

  private final String name;
  private final EntryBackup backup;
  private final Reader<T> reader;
  private final Function<T, ByteString> writer;

  private interface Reader<T> {
    T read(ByteString bytes) throws InvalidProtocolBufferException;
  }

  private Namespace(
      String name, EntryBackup backup, Reader<T> reader, Function<T, ByteString> writer) {
    this.name = name;
    this.backup = backup;
    this.reader = reader;
    this.writer = writer;
  }

  /**
   * Returns a namespace of protobuf messages.
   *
   * @param name unique; 1 to 64 lower-case letters, digits and hyphens
   */
  public static <T extends MessageLite> Namespace<T> of(
      String name, Parser<T> parser, EntryBackup backup) {
    return new Namespace<>(name, backup, parser::parseFrom, MessageLite::toByteString);
  }

  /** Returns a namespace of texts, with a name as for {@link #of}. */
  public static Namespace<String> ofText(String name, EntryBackup backup) {
    return new Namespace<>(name, backup, ByteString::toStringUtf8, ByteString::copyFromUtf8);
  }

  /**
   * Returns the same namespace with another type of values.
   *
   * @param read throws {@link IllegalArgumentException} for an invalid value
   */
  public <U> Namespace<U> as(Function<T, U> read, Function<U, T> write) {
    return new Namespace<>(
        name, backup, bytes -> read.apply(reader.read(bytes)), write.andThen(writer));
  }

  /**
   * Stored entry. Only {@link #value} parses it, so a damaged entry can be listed, replaced and
   * deleted.
   *
   * @param revision log index of the last write
   * @param writtenMillis time of the last write by the clock of the log, Unix milliseconds
   */
  public record Row<T>(
      Namespace<T> namespace, String key, ByteString bytes, long revision, long writtenMillis) {
    /**
     * Parses the value.
     *
     * @throws UnreadableEntryException if it is damaged
     */
    public T value() {
      return namespace.parse(key, bytes);
    }

    /** Returns the change that replaces the value, unless the entry was changed meanwhile. */
    public EntryChange replacement(T value) {
      return namespace.put(key, value, revision);
    }

    /** Returns the change that only renews the time, unless the entry was changed meanwhile. */
    public EntryChange renewal() {
      return namespace.change(key, revision).setValue(bytes).build();
    }

    /** Returns the change that deletes the entry, unless it was changed meanwhile. */
    public EntryChange deletion() {
      return namespace.delete(key, revision);
    }
  }

  /** Returns the name, as in log records and backups. */
  public String name() {
    return name;
  }

  /**
   * Parses the value of an entry.
   *
   * @throws UnreadableEntryException if it is damaged
   */
  public T parse(String key, ByteString bytes) {
    try {
      return reader.read(bytes);
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new UnreadableEntryException(name, key, e);
    }
  }

  /**
   * Returns the change that writes an entry.
   *
   * @param revision revision that the entry must have; 0: the entry must not exist
   */
  public EntryChange put(String key, T value, long revision) {
    return change(key, revision).setValue(writer.apply(value)).build();
  }

  /** Returns the change that deletes an entry, with a condition as for {@link #put}. */
  public EntryChange delete(String key, long revision) {
    return change(key, revision).setDelete(true).build();
  }

  private EntryChange.Builder change(String key, long revision) {
    return EntryChange.newBuilder()
        .setNamespace(name)
        .setKey(key)
        .setRevision(revision)
        .setBackup(backup);
  }

  /** Returns the entry with a key in a state of the control group. */
  public Optional<Row<T>> get(ReadView view, String key) {
    return KeyValueTable.find(view, name, key).map(stored -> row(key, stored));
  }

  /**
   * Returns entries in the order of their keys, compared as UTF-8 bytes.
   *
   * @param prefix only keys that begin with this text
   * @param after only keys after this one; empty: from the first one
   * @param limit maximum number of entries, at least 1
   */
  public List<Row<T>> list(ReadView view, String prefix, String after, int limit) {
    List<Row<T>> rows = new ArrayList<>();
    KeyValueTable.scan(
        view,
        name,
        prefix,
        after,
        (key, stored) -> rows.add(row(key, stored)) && rows.size() < limit);
    return rows;
  }

  /**
   * Returns all entries after a key, like {@link #list}. The stream reads them page by page, so it
   * can see writes that happen meanwhile.
   */
  public Stream<Row<T>> all(ReadView view, String after) {
    return Stream.iterate(
            list(view, "", after, PAGE),
            page -> !page.isEmpty(),
            page -> page.size() < PAGE ? List.of() : list(view, "", page.getLast().key(), PAGE))
        .flatMap(List::stream);
  }

  private Row<T> row(String key, StoredEntry stored) {
    return new Row<>(this, key, stored.getValue(), stored.getRevision(), stored.getStampMillis());
  }

  @Override
  public String toString() {
    return name;
  }
}
