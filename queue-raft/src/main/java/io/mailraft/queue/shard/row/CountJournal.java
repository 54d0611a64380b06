package io.mailraft.queue.shard.row;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.log.TrimCounts;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredEventOrBuilder;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.api.stored.StoredTallies;
import io.mailraft.api.stored.Tally;
import io.mailraft.api.stored.Witness;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.queue.shard.row.Counts.Trusted;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Table with the counts of each log entry, until the statistics contain them. Its rows do not
 * depend on timelines, which can be deleted at any time. The apply thread owns this object.
 */
public final class CountJournal {
  /** Maximum number of rows that one record deletes. */
  public static final int TRIMMED_MAX = 5_000;

  /** Number of tallies at which an entry continues in another row. */
  private static final int TALLIES_MAX = 200;

  /** Start of {@code Attempt.signature} if the message was not signed. */
  private static final String UNSIGNED = "unsigned:";

  /** In the order of the events, which is the same on every replica. */
  private final Map<Key, OpenTally> tallies = new LinkedHashMap<>();

  private AppliedPosition at = AppliedPosition.START;
  private int part;

  private record Key(
      String account,
      String domain,
      List<String> tags,
      String zone,
      String source,
      String receiver) {}

  private record OpenTally(Counts counts, List<Witness> witnesses) {
    /** Adds the mailbox of a delivery, with bits of {@link Evidence}. Ignores 0. */
    void witness(StoredDelivery delivery, StoredEventOrBuilder event, int kinds) {
      if (kinds != 0) {
        // The address follows the name of the host.
        String host = event.getNumber() == 0 ? "" : event.getHost();
        int space = host.indexOf(' ');
        witnesses.add(
            Witness.newBuilder()
                .setMailbox(Evidence.mailbox(delivery))
                .setKinds(kinds)
                .setCategoryValue(event.getCategoryValue())
                .setDomain(delivery.getDomain().hashCode())
                .setHost(space < 0 ? host : host.substring(0, space))
                .build());
      }
    }
  }

  /** Starts a log entry. */
  public void begin(AppliedPosition entry) {
    at = entry;
    part = 0;
    tallies.clear();
  }

  /** Counts a delivery of a new message. */
  public void accepted(Envelope envelope, StoredDelivery delivery, Batch batch) {
    String zone = delivery.getZone();
    tally(counted(envelope, delivery), zone, "", "", batch).counts().add(Counter.ACCEPTED, 1);
    // In counters of their own, so that rules for harmful senders do not see this mail.
    if (envelope.hasNotification()) {
      countCaused(envelope, envelope.getUser(), Counter.NOTIFICATIONS, zone, batch);
    } else if (envelope.getForwardedReport()) {
      countCaused(envelope, envelope.getCausedBy(), Counter.FORWARDED_REPORTS, zone, batch);
    }
  }

  private void countCaused(
      Envelope returned, String user, Counter counter, String zone, Batch batch) {
    Envelope cause =
        Envelope.newBuilder().setUser(user).setSenderDomain(returned.getSenderDomain()).build();
    tally(cause, zone, "", "", batch).counts().add(counter, 1);
  }

  /**
   * Counts the result of an attempt, the end of a delivery, or a report. Ignores other events.
   *
   * @param delivery row after the event
   */
  public void add(
      StoredMessage message, StoredDelivery delivery, StoredEventOrBuilder event, Batch batch) {
    Optional<Counter> counter = counter(event.getKind());
    if (counter.isEmpty()) {
      return;
    }
    OpenTally tally = tally(message, delivery, event, batch);
    Counts counts = tally.counts().add(counter.get(), 1);
    int kinds = evidence(event);
    boolean isSeenByNode = event.getKind() == EventKind.EVENT_BOUNCED;
    tally.witness(delivery, event, isSeenByNode ? kinds | countTrusted(counts, kinds) : kinds);
    if (counter.get() == Counter.BOUNCED || counter.get() == Counter.DEFERRED) {
      counts.addRefusals(counter.get() == Counter.BOUNCED, event.getCategoryValue(), 1);
    } else if (counter.get() == Counter.DELIVERED) {
      String signature = event.getAttempt().getSignature();
      long sendAtMillis =
          delivery.getSendAtMillis() > 0
              ? delivery.getSendAtMillis()
              : message.getEnvelope().getSendAtMillis();
      counts
          .add(Counter.BYTES, message.getBodyBytes())
          .add(Counter.WITH_TLS, event.getAttempt().getTlsVersion().isEmpty() ? 0 : 1)
          .add(
              Counter.WITH_SIGNATURE, signature.isEmpty() || signature.startsWith(UNSIGNED) ? 0 : 1)
          .addTime(
              Counts.timeRange(at.stampMillis() - Math.max(message.getStampMillis(), sendAtMillis)),
              1);
    }
  }

  /**
   * Counts a report as trusted. {@link #add} counts the event itself, possibly for an earlier
   * report that was not trusted.
   */
  public void addTrusted(
      StoredMessage message, StoredDelivery delivery, StoredEventOrBuilder event, Batch batch) {
    int kinds = evidence(event);
    if (kinds != 0) {
      OpenTally tally = tally(message, delivery, event, batch);
      tally.witness(delivery, event, countTrusted(tally.counts(), kinds));
    }
  }

  /** Returns the bits of the kinds of {@link Evidence} of an event, regardless of trust. */
  private static int evidence(StoredEventOrBuilder event) {
    return switch (event.getKind()) {
      case EVENT_DEFERRED -> event.getSource().isEmpty() ? 0 : Evidence.DEFERRAL.bit();
      case EVENT_COMPLAINED -> Evidence.COMPLAINT.bit();
      case EVENT_BOUNCED, EVENT_BOUNCE_REPORTED ->
          event.getCategory() == ReplyCategory.RECIPIENT_UNKNOWN
              ? Evidence.BOUNCE.bit() | Evidence.UNKNOWN_RECIPIENT.bit()
              : Evidence.BOUNCE.bit();
      default -> 0;
    };
  }

  /** Counts some kinds of evidence as trusted, and returns the bits of their trusted kinds. */
  private static int countTrusted(Counts counts, int kinds) {
    int trusted = 0;
    if ((kinds & Evidence.COMPLAINT.bit()) != 0) {
      counts.add(Trusted.COMPLAINTS, 1);
      trusted |= Evidence.TRUSTED_COMPLAINT.bit();
    }
    if ((kinds & Evidence.BOUNCE.bit()) != 0) {
      counts.add(Trusted.BOUNCES, 1);
      trusted |= Evidence.TRUSTED_BOUNCE.bit();
    }
    if ((kinds & Evidence.UNKNOWN_RECIPIENT.bit()) != 0) {
      counts.add(Trusted.UNKNOWN_RECIPIENTS, 1);
      trusted |= Evidence.TRUSTED_UNKNOWN_RECIPIENT.bit();
    }
    return trusted;
  }

  /**
   * Counts an unsubscription or a complaint whose message is no longer known. Ignores other events.
   */
  public void add(AddClusterEvent event, Batch batch) {
    if (event.getKind() == ClusterEventKind.LATE_UNSUBSCRIBE) {
      tally(Envelope.newBuilder().setUser(event.getAccountId()).build(), "", "", "", batch)
          .counts()
          .add(Counter.UNSUBSCRIBED, 1);
    } else if (event.getKind() == ClusterEventKind.LATE_COMPLAINT) {
      Envelope envelope =
          Envelope.newBuilder()
              .setUser(event.getAccountId())
              .setSenderDomain(event.getDomain())
              .build();
      StoredDelivery delivery =
          StoredDelivery.newBuilder()
              .setAddress(event.getRecipient())
              .setDomain(event.getRecipientDomain())
              .build();
      OpenTally tally = tally(envelope, event.getZone(), "", "", batch);
      tally.counts().add(Counter.COMPLAINED, 1);
      int kinds = Evidence.COMPLAINT.bit();
      tally.witness(delivery, StoredEvent.getDefaultInstance(), kinds);
      if (event.getTrusted()) {
        tally.witness(
            delivery, StoredEvent.getDefaultInstance(), countTrusted(tally.counts(), kinds));
      }
    }
  }

  /** A blind copy counts for no account, sender domain or tag. */
  private static Envelope counted(Envelope envelope, StoredDelivery delivery) {
    return delivery.getCopy() ? Envelope.getDefaultInstance() : envelope;
  }

  private static Optional<Counter> counter(EventKind kind) {
    return switch (kind) {
      case EVENT_DELIVERED -> Optional.of(Counter.DELIVERED);
      case EVENT_DEFERRED -> Optional.of(Counter.DEFERRED);
      case EVENT_BOUNCED, EVENT_BOUNCE_REPORTED -> Optional.of(Counter.BOUNCED);
      case EVENT_EXPIRED -> Optional.of(Counter.EXPIRED);
      case EVENT_CANCELLED -> Optional.of(Counter.CANCELLED);
      case EVENT_SUPPRESSED -> Optional.of(Counter.SUPPRESSED);
      case EVENT_COMPLAINED -> Optional.of(Counter.COMPLAINED);
      case EVENT_UNSUBSCRIBED -> Optional.of(Counter.UNSUBSCRIBED);
      default -> Optional.empty();
    };
  }

  private OpenTally tally(
      StoredMessage message, StoredDelivery delivery, StoredEventOrBuilder event, Batch batch) {
    // A report concerns the last attempt.
    boolean isReport = event.getNumber() == 0 && delivery.getState() == DeliveryState.END_DELIVERED;
    return tally(
        counted(message.getEnvelope(), delivery),
        event.getZone(),
        isReport ? delivery.getSource() : event.getSource(),
        delivery.getReceiver(),
        batch);
  }

  private OpenTally tally(
      Envelope envelope, String zone, String source, String receiver, Batch batch) {
    if (tallies.size() >= TALLIES_MAX) {
      write(batch);
    }
    // A notification or a forwarded report is not mail of the account that it informs.
    String account =
        envelope.hasNotification() || envelope.getForwardedReport()
            ? ""
            : MessageOwner.of(envelope).orElse("");
    return tallies.computeIfAbsent(
        new Key(
            account, envelope.getSenderDomain(), envelope.getTagsList(), zone, source, receiver),
        _ -> new OpenTally(new Counts(), new ArrayList<>()));
  }

  /** Writes the counts since the last call. Must be called at the end of an entry. */
  public void write(Batch batch) {
    if (tallies.isEmpty()) {
      return;
    }
    StoredTallies.Builder row = StoredTallies.newBuilder().setStampMillis(at.stampMillis());
    tallies.forEach((key, tally) ->
        row.addTallies(
            Tally.newBuilder()
                .setAccount(key.account())
                .setDomain(key.domain())
                .addAllTags(key.tags())
                .setZone(key.zone())
                .setSource(key.source())
                .setReceiver(key.receiver())
                .setCounts(tally.counts().toByteString())
                .addAllWitnesses(tally.witnesses())));
    tallies.clear();
    byte[] key =
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(at.index()).putInt(part++).array();
    batch.put(ShardKeys.COUNT_JOURNAL, key, row.build().toByteArray());
  }

  /** Deletes up to {@link #TRIMMED_MAX} rows, and returns the number of those that it has found. */
  public static int trim(TrimCounts record, Batch batch) {
    int[] found = {0};
    batch.scan(
        ShardKeys.COUNT_JOURNAL,
        ShardKeys.millis(record.getFromIndex()),
        ShardKeys.millis(record.getBeforeIndex()),
        (key, value) -> {
          batch.delete(ShardKeys.COUNT_JOURNAL, key);
          return ++found[0] < TRIMMED_MAX;
        });
    return found[0];
  }

  /**
   * Visits the rows in the order of the log, until the visitor returns false.
   *
   * @param visitor gets the log index and the row; an entry can have several rows
   */
  public static void read(ReadView view, long fromIndex, BiPredicate<Long, StoredTallies> visitor) {
    view.scan(
        ShardKeys.COUNT_JOURNAL,
        ShardKeys.millis(fromIndex),
        ShardKeys.end(),
        (key, value) ->
            visitor.test(
                ShardKeys.firstMillis(key),
                Rows.parse(
                    StoredTallies.parser(),
                    value,
                    "the counts of log entry",
                    ShardKeys.firstMillis(key))));
  }
}
