package io.mailraft.queue.query;

import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessagePage.Match;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.Found;
import io.mailraft.queue.shard.TimelineReader.Source;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Search over all shards, newest message first.
 *
 * <p>The search reads a block of rows below a bound from each index of each shard. A full block may
 * have more rows below its last one. So the search knows all candidates only down to the highest
 * last id of the full blocks (the horizon). It checks the candidates down to the horizon in id
 * order, and the last checked id is the next bound. A page also ends after a limited number of
 * checks, or after some seconds. The last checked id is then the start of the next page, so the
 * cost of a page is bounded even if little matches.
 */
final class MessageSearch {
  private static final int BLOCK_ROWS = 256;

  /** Maximum number of messages and deliveries that are checked for one page. */
  private static final int CHECKS_MAX = 10_000;

  /**
   * Time after which a page ends although it is not full. Checks are slow if this node has no
   * replica of a shard.
   */
  private static final Duration TIME_MAX = Duration.ofSeconds(5);

  /** Maximum number of deliveries that are checked of a message if the index does not name one. */
  private static final int DELIVERIES_MAX = 1_000;

  /** Size of the rows at which a page ends although it is not full. Many requests run at once. */
  private static final int PAGE_BYTES_MAX = 512 << 10;

  /** Maximum number of deliveries in a match. */
  private static final int LISTED_MAX = 10;

  private final MessageHistory history;
  private final List<TimelineReader> shards;
  private final MessageQuery query;
  private final int limit;
  private final List<Match> matches = new ArrayList<>();
  private final long endNanos = System.nanoTime() + TIME_MAX.toNanos();
  private int checks;
  private int pageBytes;

  /**
   * Messages that the caller may not access. They have a limit of their own. Otherwise a caller
   * could use all checks but one, and the end of the page would show whether there is such a
   * message.
   */
  private int skipped;

  MessageSearch(
      MessageHistory history, List<TimelineReader> shards, MessageQuery query, int limit) {
    this.history = history;
    this.shards = shards;
    this.query = query;
    this.limit = limit;
  }

  /**
   * Candidates down to the horizon.
   *
   * @param messages sequence numbers of the indexed deliveries by message id, newest first
   * @param last whether there are no candidates below
   */
  private record Block(TreeMap<MessageId, List<Integer>> messages, boolean last) {}

  MessagePage page(Optional<MessageId> start) {
    MessageId from = new MessageId(query.fromMillis() << 20, 0);
    MessageId end = new MessageId(query.toMillis() << 20, 0);
    MessageId bound = start.filter(id -> id.compareTo(end) < 0).orElse(end);
    while (from.compareTo(bound) < 0) {
      Block block = block(from, bound);
      for (int shard = 0; shard < shards.size(); shard++) {
        int number = shard;
        shards
            .get(shard)
            .prefetchMessages(
                block.messages().keySet().stream().filter(id -> id.shard() == number).toList());
      }
      for (var candidate : block.messages().entrySet()) {
        bound = candidate.getKey();
        check(bound, candidate.getValue());
        if (matches.size() >= limit
            || pageBytes >= PAGE_BYTES_MAX
            || checks >= CHECKS_MAX
            || skipped >= CHECKS_MAX
            || System.nanoTime() - endNanos >= 0) {
          return new MessagePage(matches, Optional.of(bound));
        }
      }
      if (block.last()) {
        break;
      }
    }
    return new MessagePage(matches, Optional.empty());
  }

  private Block block(MessageId from, MessageId bound) {
    TreeMap<MessageId, List<Integer>> all = new TreeMap<>(Comparator.reverseOrder());
    Optional<MessageId> horizon = Optional.empty();
    for (TimelineReader shard : shards) {
      for (Source source : query.sources()) {
        List<Found> rows = shard.find(source, from, bound, BLOCK_ROWS);
        rows.forEach(
            row -> all.computeIfAbsent(row.message(), _ -> new ArrayList<>()).add(row.seq()));
        if (rows.size() == BLOCK_ROWS) {
          MessageId last = rows.getLast().message();
          horizon = Optional.of(horizon.filter(id -> id.compareTo(last) > 0).orElse(last));
        }
      }
    }
    if (horizon.isEmpty()) {
      return new Block(all, true);
    }
    // The next block may contain more rows of the message at the horizon, so this message is left
    // for the next round. If it is the only message of this block, it is checked with these rows.
    boolean only = all.firstKey().equals(horizon.get());
    return new Block(new TreeMap<>(all.headMap(horizon.get(), only)), false);
  }

  private void check(MessageId id, List<Integer> seqs) {
    Optional<MessageSummary> message = history.find(shards.get(id.shard()), id);
    if (message.isEmpty()) {
      skipped++;
      return;
    }
    checks++;
    if (!query.matches(message.get())) {
      return;
    }
    List<ListedDelivery> matching = new ArrayList<>();
    if (seqs.stream().allMatch(seq -> seq > 0)) {
      for (int seq : seqs) {
        matching.addAll(matching(message.get(), history.deliveries(id, seq, 1)));
      }
    } else {
      int most = query.hasDeliveryConditions() ? DELIVERIES_MAX : LISTED_MAX;
      matching.addAll(matching(message.get(), history.deliveries(id, 1, most)));
    }
    if (!matching.isEmpty() || !query.hasDeliveryConditions()) {
      List<ListedDelivery> listed = matching.stream().limit(LISTED_MAX).toList();
      matches.add(new Match(message.get(), listed));
      pageBytes +=
          message.get().envelope().getSerializedSize()
              + listed.stream().mapToInt(row -> row.delivery().getSerializedSize()).sum();
    }
  }

  private List<ListedDelivery> matching(MessageSummary message, List<ListedDelivery> rows) {
    checks += rows.size();
    return rows.stream().filter(row -> query.matches(message, row)).toList();
  }
}
