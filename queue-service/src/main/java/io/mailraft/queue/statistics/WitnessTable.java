package io.mailraft.queue.statistics;

import com.google.common.base.Utf8;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredAccountWitnesses;
import io.mailraft.api.stored.StoredWitness;
import io.mailraft.api.stored.StoredWitnesses;
import io.mailraft.api.stored.Tally;
import io.mailraft.api.stored.Witness;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.Evidence;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SequencedMap;

/**
 * Mailboxes that have bounced or complained in one hour, by account. With them, the rules for
 * harmful senders subtract repeated events of a mailbox from the statistics. Not thread-safe.
 *
 * <p>If the table is full, the account with the most mailboxes loses those with the oldest events.
 * Their events then count without this correction. So a flood hides no evidence, and a mailbox that
 * repeats itself stays in the table.
 */
final class WitnessTable {
  private static final Namespace<StoredWitnesses> NAMESPACE =
      Namespace.of("witnesses", StoredWitnesses.parser(), EntryBackup.BACKUP_INCLUDED);

  /** Limit of a stored value. It shares a write with all views; see {@link Property}. */
  static final int BYTES_MAX = 128 << 10;

  /** Upper bounds of the stored sizes, without the id of the account. */
  private static final int WITNESS_BYTES = 24;

  private static final int ACCOUNT_BYTES = 8;

  private static final long HOURS_KEPT = SenderRule.WITHIN_MAX.toHours() + 1;

  private final long hour;
  private final Optional<Row<StoredWitnesses>> before;

  /** The witnesses of each account are in the order of their last events. */
  private final Map<String, SequencedMap<Witness, StoredWitness>> accounts = new HashMap<>();

  private int bytes;
  private boolean changed;

  /** Reads the table of an hour, which is numbered from the Unix epoch. */
  WitnessTable(KeyValueStore entries, long hour) {
    this.hour = hour;
    this.before = entries.get(NAMESPACE, key(hour));
  }

  private static String key(long hour) {
    return CountStore.hourKey(View.of(Property.ACCOUNT), hour);
  }

  /** Returns the stored witnesses by account, without those that {@link #add} has added. */
  Map<String, List<StoredWitness>> stored() {
    Map<String, List<StoredWitness>> stored = new HashMap<>();
    before.ifPresent(row ->
        row.value()
            .getAccountsList()
            .forEach(account -> stored.put(account.getAccount(), account.getWitnessesList())));
    return stored;
  }

  /** Adds the witnesses of a tally with a time in this hour. */
  void add(Tally tally, long stampMillis) {
    for (Witness witness : tally.getWitnessesList()) {
      if (tally.getAccount().isEmpty() || (witness.getKinds() & Evidence.OF_SENDERS) == 0) {
        continue;
      }
      if (!changed) {
        stored().forEach((account, all) -> all.forEach(known -> merge(account, known)));
        changed = true;
      }
      merge(
          tally.getAccount(),
          StoredWitness.newBuilder()
              .setWitness(witness.toBuilder().clearCategory().clearDomain().clearHost())
              .setEvents(1)
              .setLastMillis((int) (stampMillis % CountStore.HOUR_MILLIS))
              .build());
      if (bytes > 2 * BYTES_MAX) {
        shrink();
      }
    }
  }

  private void merge(String account, StoredWitness added) {
    SequencedMap<Witness, StoredWitness> witnesses =
        accounts.computeIfAbsent(account, _ -> new LinkedHashMap<>());
    bytes += witnesses.isEmpty() ? accountBytes(account) : 0;
    StoredWitness known =
        witnesses.getOrDefault(added.getWitness(), StoredWitness.getDefaultInstance());
    bytes += known.hasWitness() ? 0 : WITNESS_BYTES;
    witnesses.putLast(
        added.getWitness(),
        added.toBuilder()
            .setEvents(known.getEvents() + added.getEvents())
            .setLastMillis(Math.max(known.getLastMillis(), added.getLastMillis()))
            .build());
  }

  private static int accountBytes(String account) {
    return ACCOUNT_BYTES + Utf8.encodedLength(account);
  }

  private void shrink() {
    PriorityQueue<Map.Entry<String, SequencedMap<Witness, StoredWitness>>> largestFirst =
        new PriorityQueue<>(Comparator.comparingInt(account -> -account.getValue().size()));
    accounts.forEach((account, witnesses) -> largestFirst.add(Map.entry(account, witnesses)));
    while (bytes > BYTES_MAX) {
      Map.Entry<String, SequencedMap<Witness, StoredWitness>> largest = largestFirst.remove();
      largest.getValue().pollFirstEntry();
      bytes -= WITNESS_BYTES;
      if (largest.getValue().isEmpty()) {
        accounts.remove(largest.getKey());
        bytes -= accountBytes(largest.getKey());
      } else {
        largestFirst.add(largest);
      }
    }
  }

  /** Returns the change that stores the table; empty if nothing was added. */
  Optional<EntryChange> change() {
    if (!changed) {
      return Optional.empty();
    }
    shrink();
    StoredWitnesses.Builder value = StoredWitnesses.newBuilder();
    accounts.forEach((account, witnesses) ->
        value.addAccounts(
            StoredAccountWitnesses.newBuilder()
                .setAccount(account)
                .addAllWitnesses(witnesses.values())));
    return Optional.of(
        NAMESPACE.put(key(hour), value.build(), before.map(Row::revision).orElse(0L)));
  }

  /** Returns the deletions of up to a day of the tables that no rule needs any more. */
  static List<EntryChange> outdated(KeyValueStore entries, long nowHour) {
    String first = key(Math.max(0, nowHour - HOURS_KEPT));
    return entries.list(NAMESPACE, "", "", CountStore.DAY_HOURS).stream()
        .filter(row -> row.key().compareTo(first) < 0)
        .map(Row::deletion)
        .toList();
  }
}
