package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.Incident;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.stored.StoredIncidents;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts of the crashes and stalls during the work for each message, and the holds that follow
 * (I13).
 *
 * <p>The count belongs to the message, because its recipients would otherwise each cause four
 * crashes. An incident counts beyond {@link #SUSPECT_FROM} only if its node knew that the message
 * is a suspect, and thus worked on nothing else. Mail that was in progress beside a poison message
 * therefore becomes a suspect at most.
 */
public final class IncidentTable {
  /** Number of incidents from which nodes do no other work beside that for a message. */
  public static final int SUSPECT_FROM = 2;

  /** Number of incidents from which deliveries are held. */
  public static final int HELD_FROM = 4;

  /** Start of the reason of these deliveries. */
  public static final String HELD_PREFIX = "poison message: ";

  /** Tokens that a message keeps, to recognize repeated reports. */
  private static final int TOKENS_MAX = 16;

  /** Limit of the rows that {@link #held} reads. */
  private static final int COUNTED_MAX = 10_000;

  private final DeliveryTable deliveries;

  IncidentTable(DeliveryTable deliveries) {
    this.deliveries = deliveries;
  }

  /** Counts an incident. Returns false if the report is repeated or outdated. */
  boolean add(DeliveryId delivery, Incident incident, AppliedPosition at, Batch batch) {
    Optional<StoredMessage> message = MessageTable.find(delivery.message(), batch);
    if (message.isEmpty() || !counts(incident, message.get().getIncidents())) {
      return false;
    }
    StoredIncidents before = message.get().getIncidents();
    int count = before.getCount() + 1;
    int blamed = count > SUSPECT_FROM && incident.getOfRecipient() ? delivery.seq() : 0;
    List<Long> tokens = before.getTokensList();
    put(
        delivery.message(),
        message.get(),
        before.toBuilder()
            .setCount(count)
            .setBlamedSeq(blamed)
            .setText(incident.getText())
            .clearTokens()
            .addAllTokens(
                tokens.subList(Math.max(0, tokens.size() - TOKENS_MAX + 1), tokens.size()))
            .addTokens(incident.getToken()),
        batch);
    String text = incident.getText() + " (incident " + count + " of this message)";
    deliveries.suspected(delivery, text, batch);
    if (count >= HELD_FROM) {
      // Two incidents of the same recipient say nothing about the other recipients.
      boolean onlyOne = blamed != 0 && blamed == before.getBlamedSeq();
      int last = onlyOne ? blamed : message.get().getRecipients();
      for (int seq = onlyOne ? blamed : 1; seq <= last; seq++) {
        hold(new DeliveryId(delivery.message(), seq), HELD_PREFIX + text, at, batch);
      }
    }
    return true;
  }

  private static boolean counts(Incident incident, StoredIncidents before) {
    return incident.getRound() == before.getRound()
        && !before.getTokensList().contains(incident.getToken())
        && (before.getCount() < SUSPECT_FROM || incident.getKnown() >= SUSPECT_FROM);
  }

  private void hold(DeliveryId delivery, String reason, AppliedPosition at, Batch batch) {
    DeliveryOperation operation =
        DeliveryOperation.newBuilder()
            .setKind(OperationKind.HOLD)
            .setReason(reason)
            .setPoison(true)
            .build();
    // An operation of an operator that waits for the end of the claim has precedence.
    if (deliveries.operationAfterClaim(delivery).isEmpty()
        && !deliveries.applyAfterClaim(delivery, operation, batch)) {
      var _ = deliveries.hold(delivery, operation, at, batch);
    }
  }

  /** Gives a message a new chance, because a delivery that was held as poison is released. */
  static void forgive(MessageId id, Batch batch) {
    MessageTable.find(id, batch)
        .filter(message -> message.getIncidents().getCount() > 0)
        .ifPresent(message ->
            put(
                id,
                message,
                StoredIncidents.newBuilder().setRound(message.getIncidents().getRound() + 1),
                batch));
  }

  private static void put(
      MessageId id, StoredMessage message, StoredIncidents.Builder incidents, Batch batch) {
    MessageTable.replace(id, message.toBuilder().setIncidents(incidents).build(), batch);
  }

  /** Returns the number of deliveries that are held as poison, up to {@link #COUNTED_MAX}. */
  static int held(ReadView view) {
    AtomicInteger count = new AtomicInteger();
    view.scan(
        ShardKeys.POISON,
        ShardKeys.FIRST,
        ShardKeys.end(),
        (_, _) -> count.incrementAndGet() < COUNTED_MAX);
    return count.get();
  }
}
