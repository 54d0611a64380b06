package io.mailraft.admin.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.AuditEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Entries that the audit log keeps if an account makes very many calls. */
final class AuditRetentionTest {
  private static final Instant NOW = Instant.parse("2026-12-23T12:00:00Z");

  /** Entries, the oldest first. */
  private final List<AuditEntry> log = new ArrayList<>();

  private List<AuditEntry> add(int count, int daysAgo, String action, String error) {
    int start = log.size();
    for (int i = 0; i < count; i++) {
      log.add(
          AuditEntry.newBuilder()
              .setTimeMillis(NOW.minus(Duration.ofDays(daysAgo)).toEpochMilli() + log.size())
              .setAccount("ann")
              .setAction(action)
              .setError(error)
              .build());
    }
    return List.copyOf(log.subList(start, log.size()));
  }

  private Set<AuditEntry> kept() {
    AuditRetention<AuditEntry> retention = new AuditRetention<>();
    log.forEach(retention::count);
    log.reversed().forEach(entry -> retention.add(entry, entry));
    Set<AuditEntry> kept = new HashSet<>(log);
    retention.surplus().forEach(kept::remove);
    return kept;
  }

  @Test
  void i12_many_calls_do_not_remove_earlier_entries() {
    List<AuditEntry> earlier = new ArrayList<>(add(300, 30, "cancel", ""));
    earlier.addAll(add(5, 30, "cancel", "no such message"));
    earlier.addAll(add(20, 0, "cancel", ""));
    earlier.addAll(add(3, 0, "cancel", "no such message"));
    var _ = add(11_000, 0, "cancel", "no such message");
    var _ = add(11_000, 0, "cancel", "");
    earlier.addAll(add(1, 0, "suspend", ""));
    var _ = add(11_000, 0, "cancel", "");

    Set<AuditEntry> kept = kept();
    assertThat(earlier).allMatch(kept::contains);
    assertThat(kept.contains(log.getLast())).isTrue();
    assertThat(kept.size())
        .isEqualTo(AuditRetention.SUCCESSES_MAX + AuditRetention.FAILURES_MAX + 1);
  }
}
