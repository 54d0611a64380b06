package io.mailraft.queue.shard.row;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.TrimCounts;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.RequestKey;
import java.util.List;

/**
 * Validation of records before they enter the log. Every replica applies every record in the log,
 * so a record that cannot be applied would stop all replicas.
 */
public final class RecordValidator {
  /** Maximum number of deliveries in one operation. */
  private static final int DELIVERIES_MAX = 10_000;

  private static final int REASON_MAX = StoredTexts.TEXT_CHARS_MAX;

  private RecordValidator() {}

  /**
   * Checks a record that a listener or a delivering node submits.
   *
   * @throws IllegalArgumentException if the record must not enter the log
   */
  public static void check(Record record) {
    switch (record.getKindCase()) {
      case STORE_MESSAGE -> message(record.getStoreMessage());
      case STORE_CHUNK -> id(record.getStoreChunk().getId());
      case DROP_UPLOADS -> record.getDropUploads().getIdsList().forEach(RecordValidator::id);
      case OUTCOMES -> record.getOutcomes().getOutcomesList().forEach(RecordValidator::outcome);
      case CLUSTER_EVENT -> clusterEvent(record.getClusterEvent());
      case REPORT -> report(record.getReport());
      case OPERATION -> operation(record.getOperation());
      case CLOSE_NOTIFICATION -> id(record.getCloseNotification().getNotification().getId());
      case TRIM_COUNTS -> {
        TrimCounts trim = record.getTrimCounts();
        if (trim.getFromIndex() < 0 || trim.getBeforeIndex() < trim.getFromIndex()) {
          throw new IllegalArgumentException(
              "invalid range of the count journal: "
                  + trim.getFromIndex()
                  + " to "
                  + trim.getBeforeIndex());
        }
      }
      case FENCE_KEYS -> {
        int shards = record.getFenceKeys().getShards();
        if (shards < 1) {
          throw new IllegalArgumentException("invalid number of shards: " + shards);
        }
      }
      case RESCHEDULE -> {
        RescheduleDeliveries change = record.getReschedule();
        if (change.getSendAtMillis() < 0) {
          throw new IllegalArgumentException(
              "negative time of an attempt: " + change.getSendAtMillis() + " ms");
        }
        deliveries(change.getDeliveriesList(), change.getReason());
      }
      case CLAIM,
          RETURN_CLAIMS,
          REQUEUE,
          FENCE,
          FORGET_KEYS,
          REROUTE,
          TRIM_HISTORY,
          EXPIRE,
          EXPIRY_CHECK,
          DELAY_CHECK,
          JOIN_NODE,
          RENEW,
          EXPIRE_LEASE,
          SET_DOCUMENT,
          GRANT_SLOTS,
          GRANT_QUOTA,
          WRITE_ENTRIES,
          CHECKSUM,
          PROBE,
          RAISE_LEVEL,
          KIND_NOT_SET ->
          throw new IllegalArgumentException(
              "nodes cannot propose " + record.getKindCase() + " records to a shard");
    }
  }

  private static void message(StoreMessage message) {
    id(message.getId());
    size("the envelope", message.getEnvelope());
    message.getRecipientsList().forEach(recipient -> size("a recipient", recipient));
    if (message.getEnvelope().hasNotification()) {
      id(message.getEnvelope().getNotification().getId());
    }
    IdempotencyKey key = message.getIdempotency();
    if (message.hasIdempotency()
        && (key.getHash().size() != RequestKey.BYTES
            || key.getFingerprint().size() != RequestKey.BYTES)) {
      throw new IllegalArgumentException(
          "invalid idempotency key: hash and fingerprint must have "
              + RequestKey.BYTES
              + " bytes each");
    }
  }

  private static void size(String what, Message row) {
    if (row.getSerializedSize() > StoredTexts.ENVELOPE_BYTES_MAX) {
      throw new IllegalArgumentException(
          what
              + " has "
              + row.getSerializedSize()
              + " bytes; the limit is "
              + StoredTexts.ENVELOPE_BYTES_MAX);
    }
  }

  private static void outcome(Outcome outcome) {
    id(outcome.getId());
    if (outcome.getKind() == OutcomeKind.OUTCOME_KIND_UNSPECIFIED
        || outcome.getKind() == OutcomeKind.UNRECOGNIZED) {
      throw new IllegalArgumentException("unknown kind of outcome: " + outcome.getKindValue());
    }
    if (outcome.getNextZone().length() > REASON_MAX || outcome.getNextZone().indexOf('\0') >= 0) {
      throw new IllegalArgumentException("name of the next zone is too long or contains NUL");
    }
    if (!StoredTexts.fits(outcome, StoredTexts.OUTCOME_CHARS_MAX)) {
      throw new IllegalArgumentException(
          "a text of an outcome exceeds the limit of "
              + StoredTexts.OUTCOME_CHARS_MAX
              + " characters");
    }
    if (outcome.hasIncident()
        && (outcome.getSeq() < 1 || outcome.getIncident().getText().length() > REASON_MAX)) {
      throw new IllegalArgumentException("invalid delivery number or too long text of an incident");
    }
    if (outcome.getDelayMillis() < 0) {
      throw new IllegalArgumentException(
          "negative retry delay of an outcome: " + outcome.getDelayMillis() + " ms");
    }
  }

  private static void operation(DeliveryOperation operation) {
    if (operation.getKind() == OperationKind.OPERATION_KIND_UNSPECIFIED
        || operation.getKind() == OperationKind.UNRECOGNIZED) {
      throw new IllegalArgumentException("unknown kind of operation: " + operation.getKindValue());
    }
    if (operation.getText().length() > REASON_MAX) {
      throw new IllegalArgumentException("text of an operation is too long");
    }
    boolean needsZone = operation.getKind() == OperationKind.MOVE;
    if (operation.getZone().isEmpty() == needsZone
        || operation.getZone().length() > REASON_MAX
        || operation.getZone().indexOf('\0') >= 0) {
      throw new IllegalArgumentException(
          "invalid zone of an operation: '" + operation.getZone() + "'");
    }
    deliveries(operation.getDeliveriesList(), operation.getReason());
  }

  private static void clusterEvent(AddClusterEvent event) {
    if (event.getKind() == ClusterEventKind.CLUSTER_EVENT_KIND_UNSPECIFIED
        || event.getKind() == ClusterEventKind.UNRECOGNIZED) {
      throw new IllegalArgumentException("unknown kind of cluster event: " + event.getKindValue());
    }
    if (!StoredTexts.fits(event, REASON_MAX)) {
      throw new IllegalArgumentException(
          "a text of a cluster event exceeds the limit of " + REASON_MAX + " characters");
    }
  }

  private static void report(AddReport report) {
    id(report.getId());
    if (report.getKind() == ReportKind.REPORT_KIND_UNSPECIFIED
        || report.getKind() == ReportKind.UNRECOGNIZED) {
      throw new IllegalArgumentException("unknown kind of report: " + report.getKindValue());
    }
    if (report.getSeq() < 1 || !StoredTexts.fits(report, REASON_MAX)) {
      throw new IllegalArgumentException("invalid delivery number or too long text of a report");
    }
  }

  private static void deliveries(List<DeliveryRef> deliveries, String reason) {
    if (deliveries.size() > DELIVERIES_MAX) {
      throw new IllegalArgumentException(
          "operation for "
              + deliveries.size()
              + " deliveries exceeds the limit of "
              + DELIVERIES_MAX);
    }
    if (reason.length() > REASON_MAX) {
      throw new IllegalArgumentException(
          "reason of an operation has "
              + reason.length()
              + " characters; the limit is "
              + REASON_MAX);
    }
    for (DeliveryRef ref : deliveries) {
      id(ref.getId());
      if (ref.getSeq() < 1) {
        throw new IllegalArgumentException(
            "invalid delivery number in an operation: " + ref.getSeq());
      }
    }
  }

  private static void id(ByteString id) {
    if (id.size() != MessageId.BYTES) {
      throw new IllegalArgumentException(
          "message id has " + id.size() + " bytes; expected " + MessageId.BYTES);
    }
  }
}
