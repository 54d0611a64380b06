package io.mailraft.queue.traffic;

import io.mailraft.api.link.RecentResults;
import io.mailraft.api.link.ResultCount;
import io.mailraft.queue.traffic.TrafficHistory.Result;
import io.mailraft.replication.store.AppliedPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Results in the last log entries of a shard, for nodes without a replica of it. They ask several
 * times per second, and count the results like those of their own replicas. Thread-safe.
 *
 * <p>Nothing is recorded until such a node asks.
 */
final class RecentLog {
  /** Memory for the results. At 5,000 messages per second, they are kept for some seconds. */
  private static final int BYTES_MAX = 4 << 20;

  /** Estimate for a result without its texts. */
  private static final int RESULT_BYTES = 100;

  /** Maximum number of different results in one answer. The next answer has the others. */
  private static final int COUNTS_MAX = 1_000;

  /** Kind of a result. The reply is not a part of it. */
  private record Kind(String zone, Result result, String host, String source, int category)
      implements Comparable<Kind> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Kind other) {
      return host.compareTo(other.host);
    }
  }

  private record Counted(Kind kind, String reply) {}

  private record LoggedResults(AppliedPosition at, List<Counted> results) {
    int bytes() {
      return results.stream()
          .mapToInt(one -> RESULT_BYTES + 2 * (one.kind().host().length() + one.reply().length()))
          .sum();
    }
  }

  private final Deque<LoggedResults> entries = new ArrayDeque<>();
  private List<Counted> current = new ArrayList<>();
  private AppliedPosition applied = AppliedPosition.START;
  private int bytes;
  private boolean isApplying;

  /** Log index after which all results are in {@code entries}. */
  private long after;

  private volatile boolean isWanted;

  /** Adds a result of the present log entry. */
  void add(String zone, Result result, String host, String source, int category, String reply) {
    if (isWanted) {
      String shown =
          category > 0
              ? reply.substring(0, Math.min(reply.length(), TrafficHistory.REPLY_CHARS_MAX))
              : "";
      synchronized (this) {
        current.add(new Counted(new Kind(zone, result, host, source, category), shown));
      }
    }
  }

  /** Called when the state was loaded. The results before are not known. */
  synchronized void loaded(AppliedPosition at) {
    applied = at;
    entries.clear();
    current.clear();
    bytes = 0;
    after = at.index();
  }

  /** Called when the next entry is being applied. */
  synchronized void begin() {
    isApplying = true;
  }

  /** Called when an entry was applied. */
  synchronized void applied(AppliedPosition at) {
    isApplying = false;
    applied = at;
    if (current.isEmpty()) {
      return;
    }
    entries.add(new LoggedResults(at, current));
    bytes += entries.getLast().bytes();
    current = new ArrayList<>();
    while (bytes > BYTES_MAX) {
      LoggedResults oldest = entries.remove();
      bytes -= oldest.bytes();
      after = oldest.at().index();
    }
  }

  /** Returns the results after a log index. */
  synchronized RecentResults after(long index) {
    if (!isWanted) {
      // The results of an entry that is being applied are not complete.
      isWanted = true;
      after = applied.index() + (isApplying ? 1 : 0);
    }
    RecentResults.Builder answer =
        RecentResults.newBuilder()
            .setAfter(Math.max(index, after))
            .setLast(Math.max(applied.index(), after))
            .setStampMillis(applied.stampMillis());
    Map<Kind, ResultCount.Builder> counts = new LinkedHashMap<>();
    long minute = -1;
    for (LoggedResults entry : entries) {
      if (entry.at().index() <= answer.getAfter()) {
        continue;
      }
      long next = TimeUnit.MILLISECONDS.toMinutes(entry.at().stampMillis());
      if ((minute >= 0 && next != minute) || counts.size() >= COUNTS_MAX) {
        break;
      }
      minute = next;
      entry.results().forEach(result -> count(result, counts));
      answer.setLast(entry.at().index()).setStampMillis(entry.at().stampMillis());
    }
    counts.values().forEach(answer::addCounts);
    return answer.build();
  }

  private static void count(Counted result, Map<Kind, ResultCount.Builder> counts) {
    Kind kind = result.kind();
    ResultCount.Builder count =
        counts.computeIfAbsent(
            kind,
            _ ->
                ResultCount.newBuilder()
                    .setZone(kind.zone())
                    .setResult(kind.result().number())
                    .setHost(kind.host())
                    .setSource(kind.source())
                    .setCategory(kind.category()));
    count.setReply(result.reply()).setCount(count.getCount() + 1);
  }
}
