package io.mailraft.admin.audit;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.api.admin.AuditEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Selection of the entries that the audit log deletes because of their number. An account must not
 * be able to remove its earlier entries by making many calls. So each action of an account has a
 * limit of its own, and failed calls have another one. Above a limit, only the days with the most
 * entries lose some, and they keep their first and last entries.
 *
 * @param <T> reference to a stored entry
 */
final class AuditRetention<T> {
  static final int SUCCESSES_MAX = 2_000;
  static final int FAILURES_MAX = 200;

  /** Entries that each day keeps, also above the limit: its first and its last one. */
  private static final int PER_DAY_MIN = 2;

  /** Groups that lose entries in one selection, which limits its memory. */
  private static final int GROUPS_MAX = 100;

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** Entries that share a limit. */
  private record Group(String account, String action, boolean failed) {
    static Group of(AuditEntry entry) {
      return new Group(entry.getAccount(), entry.getAction(), !entry.getError().isEmpty());
    }

    int limit() {
      return failed ? FAILURES_MAX : SUCCESSES_MAX;
    }
  }

  private final Multiset<Group> counts = HashMultiset.create();
  private final Set<Group> exceeding = new HashSet<>();
  private final Map<Group, Map<Long, List<T>>> days = new HashMap<>();

  /** Counts an entry. All entries are counted before they are added. */
  void count(AuditEntry entry) {
    Group group = Group.of(entry);
    if (counts.add(group, 1) == group.limit() && exceeding.size() < GROUPS_MAX) {
      exceeding.add(group);
    }
  }

  /** Returns the number of counted entries. */
  int total() {
    return counts.size();
  }

  /** Returns whether the counted entries exceed a limit. */
  boolean hasSurplus() {
    return !exceeding.isEmpty();
  }

  /** Adds an entry. Entries must be added in the order of the log. */
  void add(AuditEntry entry, T reference) {
    Group group = Group.of(entry);
    if (!exceeding.contains(group)) {
      return;
    }
    days.computeIfAbsent(group, _ -> new HashMap<>())
        .computeIfAbsent(entry.getTimeMillis() / DAY_MILLIS, _ -> new ArrayList<>())
        .add(reference);
  }

  /** Returns the entries to delete. */
  List<T> surplus() {
    List<T> surplus = new ArrayList<>();
    days.forEach((group, byDay) -> {
      int kept = perDayMax(byDay.values(), group.limit());
      for (List<T> day : byDay.values()) {
        if (day.size() > kept) {
          surplus.addAll(day.subList(kept / 2, kept / 2 + day.size() - kept));
        }
      }
    });
    return surplus;
  }

  /** Returns the number of entries that a day can keep, so that all days fit into the limit. */
  private int perDayMax(Collection<List<T>> days, int limit) {
    int[] sizes = days.stream().mapToInt(List::size).sorted().toArray();
    int left = limit;
    for (int i = 0; i < sizes.length; i++) {
      int share = left / (sizes.length - i);
      if (sizes[i] > share) {
        return Math.max(PER_DAY_MIN, share);
      }
      left -= sizes[i];
    }
    return limit;
  }
}
