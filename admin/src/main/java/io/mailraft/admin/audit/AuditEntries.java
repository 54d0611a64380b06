package io.mailraft.admin.audit;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
public final class AuditEntries implements AuditLog {
  private static final Logger LOG = LoggerFactory.getLogger(AuditEntries.class);
  private static final Namespace<AuditEntry> NAMESPACE =
      Namespace.of("audit", AuditEntry.parser(), EntryBackup.BACKUP_INCLUDED);

  private static final Duration KEPT = Duration.ofDays(365);
  private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

  /** Number of entries after which a node deletes those above the limits. */
  private static final int DELETION_INTERVAL = 200;

  private static final String APPLY_DOCUMENT = AuditedChange.words("ApplyDocument");

  private static final int DETAIL_CHARS_MAX = 2000;
  private static final int TEXT_CHARS_MAX = 700;
  private static final int TARGET_CHARS_MAX = 200;

  /** Entries about failed changes that wait at a time. Further ones are only in the node's log. */
  private static final int FAILURES_WAITING_MAX = 100;

  private final KeyValueStore entries;
  private final InstantSource clock;
  private final String node;
  private final AtomicInteger added = new AtomicInteger();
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
      entries.deleteUnchanged(entries.all(NAMESPACE, lastKept).map(Row::deletion));
    }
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
        AuditEntry.newBuilder()
            .setTimeMillis(clock.millis())
            .setAccount(caller.name())
            .setAddress(
                caller.adminPort() ? "admin port of " + node : caller.address().getHostAddress())
            .setAction(change.action())
            .setTarget(StoredTexts.shortened(change.target(), TARGET_CHARS_MAX))
            .setSettings(StoredTexts.shortened(change.settings(), TEXT_CHARS_MAX))
            .setReason(StoredTexts.shortened(change.reason(), TEXT_CHARS_MAX))
            .setDetail(StoredTexts.shortened(json(abridged(change.detail())), DETAIL_CHARS_MAX))
            .setError(StoredTexts.shortened(call.error().orElse(""), TEXT_CHARS_MAX))
            .build());
  }

  /**
   * Adds an entry about a change that was made in another way than by the admin API.
   *
   * @param account who made it
   * @param address address of the client
   */
  public void add(String account, String address, String action, String target) {
    add(
        AuditEntry.newBuilder()
            .setTimeMillis(clock.millis())
            .setAccount(account)
            .setAddress(address)
            .setAction(action)
            .setTarget(StoredTexts.shortened(target, TARGET_CHARS_MAX))
            .build());
  }

  private void add(AuditEntry entry) {
    LOG.atInfo()
        .addKeyValue("account", entry.getAccount())
        .addKeyValue("address", entry.getAddress())
        .addKeyValue("action", entry.getAction())
        .addKeyValue("target", entry.getTarget())
        .addKeyValue("settings", entry.getSettings())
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

  /** Returns the error of an entry, unless it can quote a cluster document. */
  private static String errorForAll(AuditEntry entry) {
    return entry.getError().isEmpty() || !entry.getAction().equals(APPLY_DOCUMENT)
        ? entry.getError()
        : "the document was not applied; admins see the reason with mailraft audit";
  }

  private void write(AuditEntry entry) {
    // The random part distinguishes entries of the same millisecond.
    String key =
        keyPrefix(entry.getTimeMillis()) + "%08x".formatted(ThreadLocalRandom.current().nextInt());
    try {
      var _ = entries.write(List.of(NAMESPACE.put(key, entry, 0)));
      if (added.getAndIncrement() % DELETION_INTERVAL == 0 && deleting.tryAcquire()) {
        Thread.ofVirtual().name("audit-deletion").start(this::deleteSurplus);
      }
    } catch (QueueException | RuntimeException e) {
      LOG.warn("audit log entry is only in the log of this node: {}", e.getMessage());
    }
  }

  private void deleteSurplus() {
    AuditRetention<EntryChange> retention = new AuditRetention<>();
    try {
      entries.all(NAMESPACE, "").forEach(row -> retention.add(entry(row), row.deletion()));
      entries.deleteUnchanged(retention.surplus().stream());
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
   * Returns entries.
   *
   * @param before id of the last entry of the previous page; empty for the newest entries
   * @param limit maximum number of entries, at least 1
   * @param account only changes by this account; empty for all
   * @param text only entries that contain this text, in any case; empty for all
   * @param details whether the reader may see the requests, which can have limits of accounts
   */
  public Page list(String before, int limit, String account, String text, boolean details) {
    String sought = text.toLowerCase(Locale.ROOT);
    List<AuditEntry> found =
        entries
            .all(NAMESPACE, before)
            .map(AuditEntries::entry)
            .map(entry -> details ? entry : withoutDetails(entry))
            .filter(entry -> account.isEmpty() || entry.getAccount().equals(account))
            .filter(entry -> contains(entry, sought))
            .limit(limit + 1L)
            .toList();
    return new Page(found.subList(0, Math.min(limit, found.size())), found.size() > limit);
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
                entry.getReason(),
                entry.getDetail(),
                entry.getError())
            .anyMatch(value -> value.toLowerCase(Locale.ROOT).contains(sought));
  }

  private static AuditEntry entry(Row<AuditEntry> row) {
    return row.value().toBuilder().setId(row.key()).build();
  }

  /**
   * Leaves out what cannot be in the detail of an entry. As JSON, a text can grow sixfold (I13).
   */
  private static Message abridged(Message request) {
    Message.Builder copy = request.toBuilder();
    request.getAllFields().forEach((field, value) -> copy.setField(field, abridgedValue(value)));
    return copy.build();
  }

  private static Object abridgedValue(Object value) {
    return switch (value) {
      case String text -> StoredTexts.shortened(text, DETAIL_CHARS_MAX);
      case Message message -> abridged(message);
      case List<?> elements -> {
        List<Object> first = new ArrayList<>();
        int chars = 0;
        for (int i = 0; i < elements.size() && chars < DETAIL_CHARS_MAX; i++) {
          Object element = abridgedValue(elements.get(i));
          first.add(element);
          chars +=
              1
                  + (element instanceof Message message ? json(message) : element.toString())
                      .length();
        }
        yield first;
      }
      default -> value;
    };
  }

  private static String json(Message request) {
    try {
      return JsonFormat.printer().omittingInsignificantWhitespace().print(request);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("request without a JSON form", e);
    }
  }
}
