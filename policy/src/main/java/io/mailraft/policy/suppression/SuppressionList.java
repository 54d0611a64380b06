package io.mailraft.policy.suppression;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.value.ListNames;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MailingList;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.SuppressedAddress;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicated list of addresses and domains to which no mail is sent, for one list of an account,
 * for one account, or for all mail (I10). Accounts are ids here; {@link SuppressionAccounts}
 * converts names.
 *
 * <p>The entries are in the key-value store of the control group and are read from disk, so the
 * list can have millions of entries. A filter in memory avoids most reads. Thread-safe. Changes
 * block until they are committed and this node has applied them.
 */
public final class SuppressionList implements KeyValueTable.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(SuppressionList.class);

  /** Maximum number of entries in one request or page. */
  public static final int PAGE_MAX = 10_000;

  /** Entries that an export reads at a time. It holds them while it waits for its client. */
  public static final int EXPORT_PAGE = 50;

  /** Size of the keys and values at which a page ends. */
  private static final int PAGE_BYTES_MAX = 2 << 20;

  /** Entries of a page that are read at a time. */
  private static final int READ_ENTRIES_MAX = 200;

  /** Account of entries that apply to all mail. */
  public static final String ALL_ACCOUNTS = "";

  /** Problem of an entry that a {@link Author#RESTRICTED_CLIENT} cannot change. */
  public static final String PROTECTED =
      "has complained or unsubscribed; only the operator can change or remove this entry";

  /**
   * Multiple of the limit up to which recipients can add entries, so that an account cannot block
   * them with its own.
   */
  private static final int RECIPIENTS_LIMIT_FACTOR = 2;

  /** Entries by account, address and list. */
  public static final Namespace<StoredSuppression> NAMESPACE =
      Namespace.of("suppression", StoredSuppression.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Number of entries of each account. It changes in one write with the entries. */
  private static final Namespace<Long> COUNTS =
      Namespace.ofText("suppression-count", EntryBackup.BACKUP_INCLUDED)
          .as(Long::valueOf, String::valueOf);

  /** Maximum length of reason and source, in characters. */
  public static final int TEXT_CHARS_MAX = 200;

  /** Separates account, address and list in a key. None of them has control characters. */
  private static final char SEPARATOR = '\t';

  /** Sorts after all keys of an account, and before those of the next one. */
  private static final char AFTER_SEPARATOR = '\n';

  /** Limits of one log record. */
  private static final int WRITE_ENTRIES_MAX = 2_000;

  private static final int WRITE_BYTES_MAX = KeyValueStore.WRITE_MAX / 2;

  /** Longest wait for other writes of this node. */
  private static final Duration WRITER_WAIT = Duration.ofSeconds(8);

  /**
   * Lets this node write one batch at a time, because batches of an account share its count. Held
   * until the commit.
   */
  private final Lock writer = new ReentrantLock(true);

  private final KeyValueStore entries;
  private final Supplier<SuppressionSettings> settings;
  private final InstantSource clock;
  private final KeyFilter filter;

  /** Origin of a change. */
  public enum Author {
    /** An operator or an account. */
    CLIENT,
    /** A receiver that does not know the address. The change keeps each entry that is in force. */
    BOUNCE,
    /** An account that must keep the entries for complaints and unsubscriptions. */
    RESTRICTED_CLIENT,
    /** A recipient who has complained or unsubscribed. The change never shortens an entry. */
    RECIPIENT
  }

  /**
   * Page of entries.
   *
   * @param next position after the page; empty if there are no more entries
   */
  public record Page(List<SuppressionEntry> entries, String next) {}

  /**
   * Result of a request.
   *
   * @param count number of entries that were added or removed
   * @param kept number of entries that stay although they were to be replaced or removed
   * @param problems why entries are invalid, are protected or exceed the limit, by their position
   *     in the request
   */
  public record Changed(int count, int kept, Map<Integer, String> problems) {}

  private enum Action {
    ADD,
    IMPORT,
    REMOVE,
    REMOVE_WITH_REASON,
    UNDO_IMPORT;

    boolean adds() {
      return this == ADD || this == IMPORT;
    }
  }

  /**
   * Change of one entry.
   *
   * @param position position in the request
   * @param value empty to remove the entry
   */
  private record Edit(int position, Suppression requested, Optional<StoredSuppression> value) {}

  /** Creates the list. It must be registered as listener of the store. */
  public SuppressionList(
      KeyValueStore entries, Supplier<SuppressionSettings> settings, InstantSource clock) {
    this.settings = settings;
    this.entries = entries;
    this.clock = clock;
    this.filter = new KeyFilter(this::keys);
  }

  private List<String> keys(String after) {
    return entries.list(NAMESPACE, "", after, PAGE_MAX).stream().map(Row::key).toList();
  }

  @Override
  public void onChange(List<String> keys) {
    filter.onChange(keys);
  }

  @Override
  public void onReplaced() {
    filter.onReplaced();
  }

  /**
   * Returns the entry that forbids a delivery. The wish of the recipient comes before other
   * entries.
   *
   * @param account account of the message; empty if none
   * @param list list of the message; {@link ListNames#ANY} if it has no name; empty for other mail
   * @param recipient valid address
   * @param domain canonical domain of the recipient
   */
  public Optional<SuppressionEntry> find(
      String account, String list, String recipient, String domain) {
    return filter.isEmpty()
        ? Optional.empty()
        : strongest(keysFor(account, list, List.of(), recipient, domain));
  }

  private Optional<SuppressionEntry> strongest(List<String> keys) {
    return keys.stream()
        .filter(filter::mayContain)
        .flatMap(key -> get(key).stream())
        .filter(entry -> !entry.hasEnded(clock.millis()))
        .reduce((first, next) -> next.cause().compareTo(first.cause()) < 0 ? next : first);
  }

  /** Returns the keys of the entries that would forbid a delivery, those for all mail first. */
  private static List<String> keysFor(
      String account, String list, List<String> tagLists, String recipient, String domain) {
    List<String> addresses = SuppressedAddress.covering(MailAddress.key(recipient, domain));
    List<String> keys = new ArrayList<>();
    addresses.forEach(address -> keys.add(key(ALL_ACCOUNTS, address)));
    if (!account.isEmpty()) {
      addresses.forEach(address -> keys.add(key(account, address)));
    }
    if (!list.isEmpty()) {
      addresses.forEach(address -> keys.add(key(account, address, list)));
    }
    for (String ofTag : tagLists) {
      addresses.forEach(address -> keys.add(key(account, address, ofTag)));
    }
    if (!list.isEmpty() && !list.equals(ListNames.ANY)) {
      addresses.forEach(address -> keys.add(key(account, address, ListNames.ANY)));
    }
    return keys;
  }

  /** Returns the entry that forbids the delivery of a claim. No entry applies to a blind copy. */
  Optional<SuppressionEntry> find(Claim claim) {
    return claim.isCopy() || filter.isEmpty() ? Optional.empty() : strongest(keysFor(claim));
  }

  private static List<String> keysFor(Claim claim) {
    return keysFor(
        SuppressionAccounts.of(claim),
        claim.message().list().map(MailingList::name).orElse(""),
        claim.message().tagLists(),
        claim.recipient(),
        claim.domain());
  }

  /**
   * Returns whether a claim depends on one of some entries.
   *
   * @param keys keys of the entries in the store
   */
  static boolean concerns(Set<String> keys, Claim claim) {
    return keysFor(claim).stream().anyMatch(keys::contains);
  }

  private Optional<SuppressionEntry> get(String key) {
    return entries.get(NAMESPACE, key).map(SuppressionList::entry);
  }

  /** Returns the entry with exactly this address, account and list, also if it has ended. */
  public Optional<SuppressionEntry> find(Suppression entry) {
    return SuppressedAddress.of(entry.getAddress()).flatMap(address -> get(key(entry, address)));
  }

  /**
   * Returns the entries of all accounts that apply to an address, including those that have ended.
   * The result ends at the size of a page. Entries for all mail come first.
   *
   * @param text address or domain
   * @return empty if the text is neither
   */
  public Optional<List<SuppressionEntry>> covering(String text) {
    return SuppressedAddress.of(text).map(this::ofAllAccounts);
  }

  /**
   * Returns the entries of one account that apply to an address, like {@link #covering(String)}.
   */
  public Optional<List<SuppressionEntry>> covering(String text, String account) {
    return SuppressedAddress.of(text).map(address -> ofAccount(address, account));
  }

  private List<SuppressionEntry> ofAccount(String address, String account) {
    return SuppressedAddress.covering(address).stream()
        .flatMap(each -> Stream.concat(get(key(account, each)).stream(), ofLists(account, each)))
        .toList();
  }

  private Stream<SuppressionEntry> ofLists(String account, String address) {
    return entries.list(NAMESPACE, key(account, address) + SEPARATOR, "", READ_ENTRIES_MAX).stream()
        .map(SuppressionList::entry);
  }

  @SuppressWarnings("ThreadPriorityCheck") // Reads from disk do not let other virtual threads run.
  private List<SuppressionEntry> ofAllAccounts(String address) {
    List<SuppressionEntry> found = new ArrayList<>();
    String after = "";
    int bytes = 0;
    while (bytes < PAGE_BYTES_MAX) {
      List<Row<StoredSuppression>> first = entries.list(NAMESPACE, "", after, 1);
      if (first.isEmpty()) {
        return found;
      }
      String account = entry(first.getFirst()).account();
      for (SuppressionEntry entry : ofAccount(address, account)) {
        found.add(entry);
        bytes += entry.toProto().getSerializedSize();
      }
      after = account + AFTER_SEPARATOR;
      Thread.yield();
    }
    return found;
  }

  /** Returns whether the account with an id has entries. */
  boolean hasEntries(String account) {
    return firstAccount(account + SEPARATOR).isPresent();
  }

  /** Returns the id of an account of the cluster that has or had a name, and that has entries. */
  Optional<String> firstIdOf(String name) {
    return firstAccount(AccountIds.of(name, ""));
  }

  private Optional<String> firstAccount(String prefix) {
    return entries.list(NAMESPACE, prefix, "", 1).stream()
        .map(row -> accountOf(row.key()))
        .findFirst();
  }

  /**
   * Returns entries by account and address, including those that have ended. A page of large
   * entries ends before the limit.
   *
   * @param account only entries of this account; empty: all entries
   * @param after {@link Page#next} of the previous page; empty for the first page
   * @param limit 1 to {@link #PAGE_MAX}
   */
  public Page list(Optional<String> account, String after, int limit) {
    String prefix = account.map(name -> name + SEPARATOR).orElse("");
    List<SuppressionEntry> page = new ArrayList<>();
    String last = after;
    int bytes = 0;
    while (page.size() < limit && bytes < PAGE_BYTES_MAX) {
      int count = Math.min(READ_ENTRIES_MAX, limit - page.size());
      List<Row<StoredSuppression>> rows = entries.list(NAMESPACE, prefix, last, count);
      for (Row<StoredSuppression> row : rows) {
        page.add(entry(row));
        last = row.key();
        bytes += last.length() + row.bytes().size();
      }
      if (rows.size() < count) {
        return new Page(page, "");
      }
    }
    return new Page(page, last);
  }

  /**
   * Like {@link #list(Optional, String, int)}, with only the entries that match a condition. No
   * index has them, so a page also ends after {@link #PAGE_MAX} other entries.
   */
  public Page list(
      Optional<String> account, Predicate<SuppressionEntry> condition, String after, int limit) {
    List<SuppressionEntry> found = new ArrayList<>();
    String next = after;
    int checked = 0;
    do {
      Page page = list(account, next, limit - found.size());
      page.entries().stream().filter(condition).forEach(found::add);
      checked += page.entries().size();
      next = page.next();
    } while (!next.isEmpty() && found.size() < limit && checked < PAGE_MAX);
    return new Page(found, next);
  }

  /**
   * Adds entries, and replaces those with the same address, account and list, as far as {@link
   * EntryReplacement} allows it. Invalid entries, and those beyond the limit of their account, are
   * reported and do not affect the others.
   *
   * @throws QueueException if the result is unknown after a timeout; some entries may be stored
   */
  public Changed add(List<Suppression> added, Author author) throws QueueException {
    return change(Action.ADD, added, author);
  }

  /** Like {@link #add}, for the lines of a file that {@link #undoImport} can remove again. */
  public Changed importLines(List<Suppression> lines, Author author) throws QueueException {
    return change(Action.IMPORT, lines, author);
  }

  private StoredSuppression stored(Suppression entry, Action action, Author author) {
    return StoredSuppression.newBuilder()
        .setReason(entry.getReason())
        .setSource(entry.getSource())
        .setSinceMillis(entry.getSinceMillis() == 0 ? clock.millis() : entry.getSinceMillis())
        .setUntilMillis(entry.getUntilMillis())
        .setReported(author == Author.RECIPIENT)
        .setEventPending(
            author == Author.RECIPIENT && entry.getReason().equals(SuppressionEntry.UNSUBSCRIBED))
        .setImported(action == Action.IMPORT)
        .build();
  }

  /** Notes that the event about an unsubscription is stored, unless the entry has changed since. */
  void clearEventPending(SuppressionEntry entry) throws QueueException {
    var _ =
        entries.update(
            NAMESPACE,
            key(entry.account(), entry.address(), entry.list()),
            current ->
                current.map(stored ->
                    stored.equals(entry.stored())
                        ? stored.toBuilder().clearEventPending().build()
                        : stored));
  }

  /**
   * Removes entries.
   *
   * @param removed address, account and list of each entry, and who removes it as the source
   * @throws QueueException if the result is unknown after a timeout; some entries may be removed
   */
  public Changed remove(List<Suppression> removed, Author author) throws QueueException {
    return change(Action.REMOVE, removed, author);
  }

  /** Like {@link #remove}, but keeps an entry that has another reason than the given one. */
  public Changed removeWithReason(List<Suppression> removed, Author author) throws QueueException {
    return change(Action.REMOVE_WITH_REASON, removed, author);
  }

  /** Like {@link #remove}, but keeps the complaints and unsubscriptions from other origins. */
  public Changed undoImport(List<Suppression> lines, Author author) throws QueueException {
    return change(Action.UNDO_IMPORT, lines, author);
  }

  private Changed change(Action action, List<Suppression> requested, Author author)
      throws QueueException {
    Map<Integer, String> problems = new TreeMap<>();
    Map<String, Edit> batch = new LinkedHashMap<>();
    List<Changed> written = new ArrayList<>();
    int bytes = 0;
    for (int i = 0; i < requested.size(); i++) {
      Suppression entry = requested.get(i);
      Optional<StoredSuppression> next =
          action.adds() ? Optional.of(stored(entry, action, author)) : Optional.empty();
      List<String> addresses = addresses(entry, next.isEmpty());
      Optional<String> problem =
          addresses.isEmpty()
              ? Optional.of("is neither an address nor a domain")
              : problem(entry, addresses.getFirst());
      if (problem.isEmpty() && next.isPresent() && author != Author.RECIPIENT) {
        problem = SuppressedAddress.wildcardProblem(entry.getAddress());
      }
      if (problem.isPresent()) {
        problems.put(i, problem.get());
        continue;
      }
      Edit edit = new Edit(i, entry, next);
      addresses.forEach(address -> batch.merge(key(entry, address), edit, this::combined));
      bytes += next.map(StoredSuppression::getSerializedSize).orElse(0);
      if (batch.size() >= WRITE_ENTRIES_MAX || bytes >= WRITE_BYTES_MAX) {
        written.add(write(batch, action, author));
        batch.clear();
        bytes = 0;
      }
    }
    written.add(write(batch, action, author));
    written.forEach(part -> problems.putAll(part.problems()));
    int changed = written.stream().mapToInt(Changed::count).sum();
    if (changed > 0) {
      Suppression first = requested.getFirst();
      LOG.info(
          "suppression list: entries {} count={} first={} account={} by=\"{}\"",
          action.adds() ? "added" : "removed",
          changed,
          first.getAddress(),
          AccountIds.name(first.getAccount()),
          first.getSource());
    }
    return new Changed(changed, written.stream().mapToInt(Changed::kept).sum(), problems);
  }

  /** Returns the edit for two entries of one request that have the same key. */
  private Edit combined(Edit first, Edit second) {
    if (first.value().isEmpty() || second.value().isEmpty()) {
      return second;
    }
    StoredSuppression next = second.value().get();
    SuppressionEntry earlier =
        new SuppressionEntry("", "", first.requested().getList(), first.value().get());
    StoredSuppression value =
        EntryReplacement.byClient(earlier, next, second.requested(), clock.millis()).value();
    return new Edit(
        second.position(),
        second.requested(),
        Optional.of(value.toBuilder().setImported(next.getImported()).build()));
  }

  /** Returns the stored addresses that a change concerns; none if the entry is invalid. */
  private List<String> addresses(Suppression entry, boolean removes) {
    Stream<String> typed =
        removes ? SuppressedAddress.typedForms(entry.getAddress()) : Stream.empty();
    return Stream.concat(
            SuppressedAddress.of(entry.getAddress()).stream(),
            typed.filter(address -> get(key(entry, address)).isPresent()))
        .toList();
  }

  /**
   * Removes entries that have ended from one page.
   *
   * @param after last key of the previous page; empty for the first page
   * @return last key of this page; empty after the last page
   */
  String removeEnded(String after, int limit) throws QueueException {
    List<Row<StoredSuppression>> page = entries.list(NAMESPACE, "", after, limit);
    long now = clock.millis();
    List<EntryChange> removals =
        page.stream().filter(row -> entry(row).hasEnded(now)).map(Row::deletion).toList();
    if (!removals.isEmpty()) {
      // If one of them was changed meanwhile, the next round removes the others.
      lockWriter();
      try {
        Counts counts = new Counts();
        removals.forEach(removal -> counts.add(accountOf(removal.getKey()), -1));
        var _ = entries.write(counts.with(removals));
      } finally {
        writer.unlock();
      }
    }
    return page.size() < limit ? "" : page.getLast().key();
  }

  /** Returns the ids of the accounts that have or had entries. */
  public Stream<String> accounts() {
    return entries.all(COUNTS, "").map(row -> accountOf(row.key()));
  }

  /**
   * Deletes a part of the entries of a removed account.
   *
   * @return false if the account has further entries
   * @throws QueueException if the result is unknown after a timeout
   */
  public boolean removeAccount(String account) throws QueueException {
    String prefix = key(account, "");
    lockWriter();
    try {
      entries.commit(() -> {
        Optional<Row<Long>> count = entries.get(COUNTS, prefix);
        List<EntryChange> removals =
            entries.list(NAMESPACE, prefix, "", WRITE_ENTRIES_MAX).stream()
                .map(Row::deletion)
                .toList();
        if (removals.size() < WRITE_ENTRIES_MAX) {
          return Stream.concat(removals.stream(), count.map(Row::deletion).stream()).toList();
        }
        Counts counts = new Counts();
        counts.add(account, -removals.size());
        return counts.with(removals);
      });
    } finally {
      writer.unlock();
    }
    return entries.get(COUNTS, prefix).isEmpty();
  }

  private static Optional<String> problem(Suppression entry, String address) {
    for (String text : List.of(entry.getAccount(), entry.getReason(), entry.getSource())) {
      if (text.chars().anyMatch(Character::isISOControl)) {
        return Optional.of("has control characters in account, reason or source");
      }
    }
    if (entry.getReason().length() > TEXT_CHARS_MAX
        || entry.getSource().length() > TEXT_CHARS_MAX) {
      return Optional.of("has a reason or source of more than " + TEXT_CHARS_MAX + " characters");
    }
    if (!entry.getList().isEmpty()
        && !entry.getList().equals(ListNames.ANY)
        && ListNames.find(entry.getList()).isEmpty()) {
      return Optional.of("has a list whose name does not have " + ListNames.FORM);
    }
    return key(entry, address).getBytes(StandardCharsets.UTF_8).length > KeyValueStore.KEY_MAX
        ? Optional.of("is too long together with the name of the account")
        : Optional.empty();
  }

  private Changed write(Map<String, Edit> batch, Action action, Author author)
      throws QueueException {
    Write write = new Write(action, author);
    if (!batch.isEmpty()) {
      lockWriter();
      try {
        entries.commit(() -> write.changes(batch));
      } finally {
        writer.unlock();
      }
    }
    return new Changed(write.changed, write.kept, write.refused);
  }

  /** Write of one batch. It begins again if another node has changed one of its entries. */
  private final class Write {
    private final Action action;
    private final Author author;
    private final Map<Integer, String> refused = new HashMap<>();
    private final List<EntryChange> writes = new ArrayList<>();
    private Counts counts = new Counts();
    private int changed;
    private int kept;

    Write(Action action, Author author) {
      this.action = action;
      this.author = author;
    }

    List<EntryChange> changes(Map<String, Edit> batch) {
      refused.clear();
      writes.clear();
      counts = new Counts();
      changed = 0;
      kept = 0;
      long now = clock.millis();
      SuppressionSettings limits = settings.get();
      batch.forEach((key, edit) -> {
        Optional<Row<StoredSuppression>> row = entries.get(NAMESPACE, key);
        if (row.isEmpty()) {
          edit.value().ifPresent(value -> create(key, edit, value, limits));
        } else if (action != Action.REMOVE_WITH_REASON
            || entry(row.get()).hasReason(edit.requested().getReason())) {
          change(row.get(), edit, now);
        }
      });
      return writes.isEmpty() ? List.of() : counts.with(writes);
    }

    private void create(
        String key, Edit edit, StoredSuppression value, SuppressionSettings limits) {
      String account = edit.requested().getAccount();
      boolean forAll = account.equals(ALL_ACCOUNTS);
      long limit =
          (long) (author == Author.RECIPIENT ? RECIPIENTS_LIMIT_FACTOR : 1)
              * (forAll ? limits.maxEntriesForAllMail() : limits.maxEntriesPerAccount());
      if (counts.of(account) >= limit) {
        refused.put(
            edit.position(),
            "exceeds the limit of %d entries %s; remove entries, or raise suppression.%s"
                .formatted(
                    limit,
                    forAll ? "for all mail" : "of the account",
                    forAll ? "maxEntriesForAllMail" : "maxEntriesPerAccount"));
      } else {
        counts.add(account, 1);
        writes.add(NAMESPACE.put(key, value, 0));
        changed++;
      }
    }

    private void change(Row<StoredSuppression> row, Edit edit, long now) {
      SuppressionEntry present = entry(row);
      if (author == Author.RESTRICTED_CLIENT && present.isByRecipient(now)) {
        refused.put(edit.position(), PROTECTED);
      } else if (edit.value().isPresent()) {
        replace(row, replacement(present, edit, now));
      } else if (action == Action.UNDO_IMPORT
          && !EntryReplacement.isRemovableBy(present, edit.requested(), now)) {
        kept++;
      } else {
        counts.add(present.account(), -1);
        writes.add(row.deletion());
        changed++;
      }
    }

    private EntryReplacement replacement(SuppressionEntry present, Edit edit, long now) {
      StoredSuppression next = edit.value().orElseThrow();
      return switch (author) {
        case CLIENT, RESTRICTED_CLIENT ->
            EntryReplacement.byClient(present, next, edit.requested(), now);
        case BOUNCE -> EntryReplacement.byBounce(present, next, now);
        case RECIPIENT -> EntryReplacement.byRecipient(present, next, now);
      };
    }

    private void replace(Row<StoredSuppression> row, EntryReplacement result) {
      if (result.isKept()) {
        kept++;
      } else {
        changed++;
      }
      if (!result.value().equals(row.value())) {
        writes.add(NAMESPACE.put(row.key(), result.value(), row.revision()));
      }
    }
  }

  private void lockWriter() throws QueueException {
    try {
      if (!writer.tryLock(WRITER_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new QueueException(
            Reason.BUSY, "entries of the suppression list change too often; try again");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new QueueException(
          Reason.BUSY, "interrupted before the suppression list was changed; try again", e);
    }
  }

  /** Numbers of entries by account, as one write reads and changes them. */
  private final class Counts {
    private final Map<String, Long> numbers = new HashMap<>();
    private final Map<String, Long> revisions = new HashMap<>();

    long of(String account) {
      return numbers.computeIfAbsent(account, this::read);
    }

    private long read(String account) {
      Optional<Row<Long>> row = entries.get(COUNTS, key(account, ""));
      revisions.put(account, row.map(Row::revision).orElse(0L));
      return row.map(Row::value).orElse(0L);
    }

    void add(String account, int added) {
      numbers.put(account, of(account) + added);
    }

    /** Returns changes of entries together with the new numbers. */
    List<EntryChange> with(List<EntryChange> changes) {
      List<EntryChange> all = new ArrayList<>(changes);
      // Also a 0 is written: a write of deletions only would not fail if its entries are gone.
      numbers.forEach((account, number) ->
          all.add(
              COUNTS.put(
                  key(account, ""), Math.max(0, number), revisions.getOrDefault(account, 0L))));
      return all;
    }
  }

  private static String accountOf(String key) {
    return key.substring(0, key.indexOf(SEPARATOR));
  }

  private static String key(String account, String address) {
    return account + SEPARATOR + address;
  }

  private static String key(String account, String address, String list) {
    return list.isEmpty() ? key(account, address) : key(account, address) + SEPARATOR + list;
  }

  private static String key(Suppression entry, String canonicalAddress) {
    return key(entry.getAccount(), canonicalAddress, AsciiCase.lower(entry.getList()));
  }

  private static SuppressionEntry entry(Row<StoredSuppression> row) {
    List<String> parts = Splitter.on(SEPARATOR).splitToList(row.key());
    return new SuppressionEntry(
        parts.get(1), parts.get(0), parts.size() > 2 ? parts.get(2) : "", row.value());
  }
}
