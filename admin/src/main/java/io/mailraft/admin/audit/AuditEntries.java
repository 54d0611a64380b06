package io.mailraft.admin.audit;

import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.AuditChange;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.ingress.http.submission.Audit;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.ApiKey;
import io.mailraft.security.secrets.SealedEntries;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicated audit log. No call changes or deletes entries. They are kept for a year, and {@link
 * AuditRetention} limits their number. Each entry is in the log of the node, too.
 */
public final class AuditEntries implements AuditLog, Audit {
  private static final Logger LOG = LoggerFactory.getLogger(AuditEntries.class);
  private static final Namespace<AuditEntry> NAMESPACE =
      Namespace.of("audit", AuditEntry.parser(), EntryBackup.BACKUP_INCLUDED);

  /**
   * Changes of the entry with the same key. They are apart from it, because nodes of older releases
   * would show unknown fields to every reader.
   */
  private static final Namespace<AuditEntry> CHANGES =
      Namespace.of("audit-changes", AuditEntry.parser(), EntryBackup.BACKUP_INCLUDED);

  private static final Duration KEPT = Duration.ofDays(365);
  private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

  /** Least number of entries after which a node deletes those above the limits. */
  private static final int DELETION_INTERVAL = 200;

  /** A deletion reads all entries, so it waits until the log has grown by this part. */
  private static final int DELETION_GROWTH = 20;

  /** Size of the entries at which a page ends. */
  private static final int PAGE_BYTES_MAX = 2 << 20;

  private static final int TEXT_CHARS_MAX = 700;
  private static final int TARGET_CHARS_MAX = 200;

  /** Entries about failed changes that wait at a time. Further ones are only in the node's log. */
  private static final int FAILURES_WAITING_MAX = 100;

  private final KeyValueStore entries;
  private final InstantSource clock;
  private final String node;
  private final AtomicInteger untilDeletion = new AtomicInteger();
  private final Semaphore deleting = new Semaphore(1);
  private final Semaphore failuresWaiting = new Semaphore(FAILURES_WAITING_MAX);

  /**
   * @param clock time of the cluster
   * @param node name of this node
   */
  public AuditEntries(KeyValueStore entries, InstantSource clock, String node) {
    this.entries = entries;
    this.clock = clock;
    this.node = node;
  }

  /** Starts the deletion of old entries. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("audit-cleanup", CLEANUP_INTERVAL, CLEANUP_INTERVAL, this::deleteExpired);
  }

  private void deleteExpired() throws QueueException {
    if (entries.leading()) {
      String lastKept = keyPrefix(clock.millis() - KEPT.toMillis());
      entries.deleteUnchanged(entries.all(CHANGES, lastKept).map(Row::deletion));
      entries.deleteUnchanged(entries.all(NAMESPACE, lastKept).map(Row::deletion));
    }
  }

  /** Returns the changes of all entries, the newest first. */
  public Stream<AuditChange> changes() {
    return entries.all(CHANGES, "").flatMap(row -> row.value().getChangesList().stream());
  }

  /** Returns the beginning of the keys of a time. The newest entries are the first ones. */
  private static String keyPrefix(long timeMillis) {
    return "%016x".formatted(Long.MAX_VALUE - timeMillis);
  }

  @Override
  public void add(Entry call) {
    AuditedChange.of(call).ifPresent(change -> add(call, change));
  }

  private void add(Entry call, AuditedChange change) {
    Caller caller = call.caller();
    add(
        new Call(
            caller.name(),
            caller.adminPort() ? "admin port of " + node : caller.address().getHostAddress(),
            change.action(),
            change.target(),
            AuditedChange.purpose(call.method()),
            call.changes(),
            call.error()),
        AuditEntry.newBuilder()
            .setSettings(stored(change.settings(), TEXT_CHARS_MAX))
            // A reason keeps its links, such as that of a ticket.
            .setReason(ApiKey.masked(StoredTexts.shortened(change.reason(), TEXT_CHARS_MAX)))
            .setDetail(RequestJson.of(change.detail())));
  }

  @Override
  public void add(Call call) {
    add(call, AuditEntry.newBuilder());
  }

  private void add(Call call, AuditEntry.Builder entry) {
    AuditEntry changes = described(call.changes());
    boolean hasChanges = !changes.equals(AuditEntry.getDefaultInstance());
    if (!hasChanges && call.purpose() == Purpose.OTHER) {
      return;
    }
    String error = call.error().orElse("");
    add(
        entry
            .setTimeMillis(clock.millis())
            .setAccount(call.account())
            .setAddress(call.address())
            .setAction(call.action())
            .setTarget(stored(call.target(), TARGET_CHARS_MAX))
            .setError(
                stored(
                    call.action().equals(AuditedChange.APPLY_DOCUMENT)
                        ? AuditSecrets.ofDocumentError(error)
                        : error,
                    TEXT_CHARS_MAX))
            .setUnchanged(!hasChanges && call.purpose() == Purpose.CHANGE && call.error().isEmpty())
            .mergeFrom(changes)
            .build());
  }

  private AuditEntry described(CommittedChanges changes) {
    try {
      return ChangeDescription.of(
          changes, name -> entries.revision(SealedEntries.SECRET.namespace(), name) > 0);
    } catch (RuntimeException e) {
      LOG.error("changes of a call are missing from its entry in the audit log", e);
      return AuditEntry.newBuilder().setOmittedChanges(1).build();
    }
  }

  private static String stored(String text, int charsMax) {
    return StoredTexts.shortened(AuditSecrets.hidden(text), charsMax);
  }

  private void add(AuditEntry entry) {
    LOG.atInfo()
        .addKeyValue("account", entry.getAccount())
        .addKeyValue("address", entry.getAddress())
        .addKeyValue("action", entry.getAction())
        .addKeyValue("target", entry.getTarget())
        .addKeyValue("settings", entry.getSettings())
        .addKeyValue("changes", ChangeSummary.of(entry).replace("\n", " | "))
        .addKeyValue("reason", entry.getReason())
        .addKeyValue("error", errorForAll(entry))
        .log("audit");
    if (entry.getError().isEmpty()) {
      write(entry);
    } else if (failuresWaiting.tryAcquire()) {
      // The client must not wait twice if there is no majority.
      Thread.ofVirtual()
          .name("audit")
          .start(() -> {
            write(entry);
            failuresWaiting.release();
          });
    }
  }

  /** Returns the error of an entry, unless it is about a cluster document. */
  private static String errorForAll(AuditEntry entry) {
    return entry.getError().isEmpty() || !entry.getAction().equals(AuditedChange.APPLY_DOCUMENT)
        ? entry.getError()
        : "the document was not applied; admins see the reason with mailraft audit";
  }

  private void write(AuditEntry entry) {
    // The random part distinguishes entries of the same millisecond.
    String key =
        keyPrefix(entry.getTimeMillis()) + "%08x".formatted(ThreadLocalRandom.current().nextInt());
    List<EntryChange> write = new ArrayList<>();
    write.add(
        NAMESPACE.put(key, entry.toBuilder().clearChanges().clearOmittedChanges().build(), 0));
    if (entry.getChangesCount() + entry.getOmittedChanges() > 0) {
      AuditEntry changes =
          AuditEntry.newBuilder()
              .addAllChanges(entry.getChangesList())
              .setOmittedChanges(entry.getOmittedChanges())
              .build();
      write.add(CHANGES.put(key, changes, 0));
    }
    try {
      var _ = entries.write(write);
      if (untilDeletion.decrementAndGet() <= 0 && deleting.tryAcquire()) {
        untilDeletion.set(DELETION_INTERVAL);
        Thread.ofVirtual().name("audit-deletion").start(this::deleteSurplus);
      }
    } catch (QueueException | RuntimeException e) {
      LOG.warn("audit log entry is only in the log of this node: {}", e.getMessage());
    }
  }

  private void deleteSurplus() {
    AuditRetention<String> retention = new AuditRetention<>();
    try {
      entries.all(NAMESPACE, "").forEach(row -> retention.count(row.value()));
      untilDeletion.addAndGet(Math.max(0, retention.total() / DELETION_GROWTH - DELETION_INTERVAL));
      if (retention.hasSurplus()) {
        entries.all(NAMESPACE, "").forEach(row -> retention.add(row.value(), row.key()));
        entries.deleteUnchanged(
            retention.surplus().stream()
                .flatMap(key -> Stream.of(entries.get(CHANGES, key), entries.get(NAMESPACE, key)))
                .flatMap(Optional::stream)
                .map(Row::deletion));
      }
    } catch (QueueException | RuntimeException e) {
      LOG.debug("surplus entries of the audit log not deleted", e);
    } finally {
      deleting.release();
    }
  }

  /**
   * Entries, newest first.
   *
   * @param more whether there may be older ones
   */
  public record Page(List<AuditEntry> entries, boolean more) {}

  /**
   * Returns entries. A page of large entries ends before the limit.
   *
   * @param before id of the last entry of the previous page; empty for the newest entries
   * @param limit maximum number of entries, at least 1
   * @param account only changes by this account; empty for all
   * @param text only entries that contain this text, in any case; empty for all
   * @param details whether the reader may see the requests and the changed values
   */
  public Page list(String before, int limit, String account, String text, boolean details) {
    String sought = text.toLowerCase(Locale.ROOT);
    Iterator<AuditEntry> found =
        entries
            .all(NAMESPACE, before)
            .map(AuditEntries::entry)
            .filter(entry -> account.isEmpty() || entry.getAccount().equals(account))
            .map(entry -> details ? withChanges(entry) : withoutDetails(entry))
            .map(entry -> entry.toBuilder().setSummary(ChangeSummary.of(entry)).build())
            .filter(entry -> contains(entry, sought))
            .iterator();
    List<AuditEntry> page = new ArrayList<>();
    for (int bytes = 0; page.size() < limit && bytes < PAGE_BYTES_MAX && found.hasNext(); ) {
      page.add(found.next());
      bytes += page.getLast().getSerializedSize();
    }
    return new Page(page, found.hasNext());
  }

  private AuditEntry withChanges(AuditEntry entry) {
    return entries
        .value(CHANGES, entry.getId())
        .map(changes -> entry.toBuilder().mergeFrom(changes).build())
        .orElse(entry);
  }

  private static AuditEntry withoutDetails(AuditEntry entry) {
    return entry.toBuilder().clearSettings().clearDetail().setError(errorForAll(entry)).build();
  }

  private static boolean contains(AuditEntry entry, String sought) {
    return sought.isEmpty()
        || Stream.of(
                entry.getAccount(),
                entry.getAddress(),
                entry.getAction(),
                entry.getTarget(),
                entry.getSettings(),
                entry.getSummary(),
                entry.getReason(),
                entry.getDetail(),
                entry.getError())
            .anyMatch(value -> value.toLowerCase(Locale.ROOT).contains(sought));
  }

  private static AuditEntry entry(Row<AuditEntry> row) {
    return AuditSecrets.ofStored(row.value().toBuilder().setId(row.key()));
  }
}
