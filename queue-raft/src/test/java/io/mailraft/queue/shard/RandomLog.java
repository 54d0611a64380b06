package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.CloseNotification;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.DelayCheck;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ExpireDeliveries;
import io.mailraft.api.log.ExpiryCheck;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.OverdueDelivery;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.ReturnClaims;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.queue.model.MessageId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Generator of random shard logs with valid, repeated, late and invalid records. It uses a small
 * number of messages and nodes, so that records affect each other.
 */
final class RandomLog {
  private static final int MESSAGES = 12;
  private static final int RECENT_MESSAGES = 6;
  private static final int NODES = 3;
  private static final int CLAIMS = 5;
  private static final int KEYS = 6;
  private static final String[] ACCOUNTS = {"", "shop:1"};
  private static final String[] ZONES = {"default", "bulk"};
  private static final String[] DOMAINS = {"a.example", "b.example", "c.example"};

  private final Random random;
  private long stampMillis = 1_000_000;
  private long nextStem = 1;
  private final List<MessageId> ids = new ArrayList<>();
  private final List<MessageId> stored = new ArrayList<>();
  private final List<ClaimDeliveries> claims = new ArrayList<>();

  /** Remaining records of an upload. */
  private final Deque<Record> upload = new ArrayDeque<>();

  /** Newest fence of each node. A claim succeeds only with the epoch of a live one. */
  private final Map<Integer, FenceNode> fences = new HashMap<>();

  RandomLog(long seed) {
    random = new Random(seed);
  }

  Entry entry() {
    stampMillis += random.nextInt(3) == 0 ? random.nextInt(2000) : 0;
    Entry.Builder entry = Entry.newBuilder().setStampMillis(stampMillis);
    for (int count = 1 + random.nextInt(4); count > 0; count--) {
      entry.addRecords(record());
    }
    return entry.build();
  }

  private Record record() {
    Record.Builder record = Record.newBuilder();
    if (!upload.isEmpty() && random.nextInt(4) > 0) {
      return upload.removeFirst();
    }
    int node = node();
    if (!fences.getOrDefault(node, FenceNode.getDefaultInstance()).getLive()
        && random.nextInt(4) == 0) {
      return record.setFence(fence(node, epoch(node) + 1, true)).build();
    }
    return switch (random.nextInt(30)) {
      case 0, 1, 2 -> begin(message());
      case 3, 4 -> chunk(anyId(), random.nextInt(30) == 0 ? 70_000 : random.nextInt(3));
      case 5 ->
          record.setDropUploads(DropUploads.newBuilder().addIds(anyId().toByteString())).build();
      case 6, 7, 8 -> record.setClaim(claim(node)).build();
      case 9, 10, 11 -> record.setOutcomes(outcomes(node)).build();
      case 12 ->
          record
              .setReturnClaims(
                  ReturnClaims.newBuilder()
                      .setNode(node)
                      .setEpoch(epoch(node))
                      .addAllDeliveries(refs()))
              .build();
      case 13 -> record.setRequeue(RequeueDue.newBuilder().addAllDeliveries(refs())).build();
      case 14 ->
          record
              .setFence(fence(node, epoch(node) + random.nextInt(2), random.nextInt(4) > 0))
              .build();
      case 15, 28, 29 -> record.setOperation(operation()).build();
      case 16 ->
          record
              .setReroute(
                  RerouteDeliveries.newBuilder()
                      .setZone(ZONES[random.nextInt(ZONES.length)])
                      .addAllDeliveries(refs()))
              .build();
      case 17 ->
          record
              .setForgetKeys(
                  ForgetKeys.newBuilder()
                      .setBeforeMillis(stampMillis - random.nextInt(5000))
                      .setLimit(1 + random.nextInt(3)))
              .build();
      case 18 -> record.setTrimHistory(trim()).build();
      case 19, 20 -> record.setExpire(expire()).build();
      case 21 ->
          record
              .setExpiryCheck(
                  ExpiryCheck.newBuilder()
                      .setAfterOutage(random.nextInt(4) == 0)
                      .addSuspendedZones(ZONES[random.nextInt(ZONES.length)]))
              .build();
      case 24 -> record.setDelayCheck(DelayCheck.newBuilder().addAllDelayed(refs())).build();
      case 25 ->
          record
              .setCloseNotification(
                  CloseNotification.newBuilder()
                      .setNotification(
                          NotificationRef.newBuilder()
                              .setId(anyId().toByteString())
                              .setKind(NotificationKind.FAILED)
                              .setDueMillis(stampMillis)
                              .setFirstSeq(1 + random.nextInt(2))
                              .setDeliveries(1 + random.nextInt(2))))
              .build();
      case 23 ->
          record
              .setClusterEvent(
                  AddClusterEvent.newBuilder()
                      .setKind(ClusterEventKind.DOMAIN_CHECK_FAILED)
                      .setDomain("example.com"))
              .build();
      case 22 ->
          record
              .setReschedule(
                  RescheduleDeliveries.newBuilder()
                      .setSendAtMillis(stampMillis + random.nextInt(5000) - 1000)
                      .setReason("by the client")
                      .addAllDeliveries(refs()))
              .build();
      case 26, 27 ->
          record
              .setReport(
                  AddReport.newBuilder()
                      .setId(anyId().toByteString())
                      .setSeq(1 + random.nextInt(3))
                      .setKind(ReportKind.forNumber(1 + random.nextInt(3)))
                      .setText("550 5.1.1 No such user")
                      .setToken(1 + random.nextInt(3)))
              .build();
      default -> throw new IllegalStateException();
    };
  }

  private DeliveryOperation operation() {
    OperationKind kind = OperationKind.forNumber(1 + random.nextInt(8));
    return DeliveryOperation.newBuilder()
        .setKind(kind)
        .setReason("by the operator")
        .setNotify(random.nextBoolean())
        .setText(kind == OperationKind.BOUNCE ? "554 5.7.1 Not wanted" : "")
        .setZone(kind == OperationKind.MOVE ? ZONES[random.nextInt(ZONES.length)] : "")
        .setPriorityValue(kind == OperationKind.PRIORITIZE ? 1 + random.nextInt(3) : 0)
        .addAllDeliveries(refs())
        .build();
  }

  /** Returns a record with random limits for timelines, ids and the event stream. */
  private TrimHistory trim() {
    TrimHistory.Builder trim = TrimHistory.newBuilder();
    for (String account : ACCOUNTS) {
      trim.addTimelinesBuilder()
          .setAccount(account)
          .setBeforeMillis(stampMillis - random.nextInt(5000))
          .setKeptBytes(random.nextInt(3) * 500L);
    }
    return trim.setIdsBeforeMillis(stampMillis - random.nextInt(8000))
        .setFeedBeforeIndex(random.nextInt(200))
        .setLimit(1 + random.nextInt(4))
        .build();
  }

  /** Returns deliveries in any state, often with the correct number of events. */
  private ExpireDeliveries expire() {
    ExpireDeliveries.Builder expire = ExpireDeliveries.newBuilder().setReason("too old");
    for (DeliveryRef ref : refs()) {
      expire.addDeliveries(
          OverdueDelivery.newBuilder()
              .setId(ref.getId())
              .setSeq(ref.getSeq())
              .setZone(ref.getZone())
              .setDomain(ref.getDomain())
              .setEvents(random.nextInt(3)));
    }
    return expire.build();
  }

  private int node() {
    return 1 + random.nextInt(NODES);
  }

  /** Returns the newest epoch of a node, or sometimes the one before. */
  private long epoch(int node) {
    long newest = fences.getOrDefault(node, FenceNode.getDefaultInstance()).getEpoch();
    return Math.max(0, random.nextInt(8) == 0 ? newest - 1 : newest);
  }

  private FenceNode fence(int node, long epoch, boolean live) {
    FenceNode fence = FenceNode.newBuilder().setNode(node).setEpoch(epoch).setLive(live).build();
    fences.merge(
        node,
        fence,
        (before, _) ->
            epoch > before.getEpoch() || (epoch == before.getEpoch() && !live) ? fence : before);
    return fence;
  }

  private MessageId anyId() {
    if (ids.size() < MESSAGES || random.nextInt(6) == 0) {
      MessageId id = new MessageId(nextStem++, random.nextInt(50) == 0 ? 1 : 0);
      ids.add(id);
      if (ids.size() > MESSAGES) {
        ids.removeFirst();
      }
      return id;
    }
    return ids.get(random.nextInt(ids.size()));
  }

  private StoreMessage message() {
    MessageId id = anyId();
    stored.add(id);
    if (stored.size() > RECENT_MESSAGES) {
      stored.removeFirst();
    }
    boolean large = random.nextInt(3) == 0;
    StoreMessage.Builder message = StoreMessage.newBuilder().setId(id.toByteString());
    message
        .getEnvelopeBuilder()
        .setSender("Sender" + id.stem() % 3 + "@example.com")
        .setNode("n1")
        .setUser(ACCOUNTS[(int) (id.stem() % ACCOUNTS.length)])
        .setEightBit(random.nextBoolean());
    if (random.nextInt(4) == 0) {
      message.getEnvelopeBuilder().setNotify("FAILURE,DELAY");
    }
    if (random.nextBoolean()) {
      message.getEnvelopeBuilder().addTags("tag" + random.nextInt(3)).addTags("all");
    }
    if (large) {
      message.setChunks(1 + random.nextInt(3));
    } else {
      message.setBody(ByteString.copyFromUtf8("body of " + id));
    }
    if (random.nextInt(3) == 0) {
      message.setIdempotency(
          IdempotencyKey.newBuilder()
              .setHash(hash("key " + random.nextInt(KEYS)))
              .setFingerprint(hash("request " + random.nextInt(2))));
    }
    if (random.nextInt(5) == 0) {
      message.mergeEnvelope(
          Envelope.newBuilder().setSendAtMillis(stampMillis - 1000 + random.nextInt(4000)).build());
    }
    int recipients = random.nextInt(20) == 0 ? 0 : 1 + random.nextInt(4);
    for (int seq = 1; seq <= recipients; seq++) {
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(random.nextInt(40) == 0 ? seq + 1 : seq)
              .setAddress("r" + seq + "@" + domain(id, seq))
              .setZone(zone(id))
              .setNotify(random.nextInt(10) == 0 ? "SUCCESS" : "")
              .setHeld(random.nextInt(15) == 0 ? "by a rule" : "")
              .setDiscarded(random.nextInt(30) == 0 ? "by a rule" : "")
              .setEnded(seq > 1 && random.nextInt(30) == 0 ? DeliveryState.END_DELIVERED_VALUE : 0)
              .setCopy(seq > 1 && id.stem() % 5 == 0)
              .setDomain(domain(id, seq)));
    }
    return message.build();
  }

  /**
   * Returns the zone of a message. The lanes of a message never change, so most references to it
   * are correct.
   */
  private static String zone(MessageId id) {
    return ZONES[(int) (id.stem() % ZONES.length)];
  }

  private static String domain(MessageId id, int seq) {
    return DOMAINS[(int) ((id.stem() + seq) % DOMAINS.length)];
  }

  private static ByteString hash(String text) {
    return ByteString.copyFromUtf8(String.format("%-32s", text));
  }

  /** Returns the first record for a message. Most of its chunks go before the message. */
  private Record begin(StoreMessage message) {
    for (int number = 0; number < message.getChunks(); number++) {
      if (random.nextInt(8) > 0) {
        upload.add(chunk(MessageId.of(message.getId()), number));
      }
    }
    upload.add(Record.newBuilder().setStoreMessage(message).build());
    return upload.removeFirst();
  }

  private static Record chunk(MessageId id, int number) {
    return Record.newBuilder()
        .setStoreChunk(
            StoreChunk.newBuilder()
                .setId(id.toByteString())
                .setNumber(number)
                .setBody(ByteString.copyFromUtf8("chunk " + number + " of " + id)))
        .build();
  }

  private List<DeliveryRef> refs() {
    List<DeliveryRef> refs = new ArrayList<>();
    for (int count = 1 + random.nextInt(6); count > 0; count--) {
      MessageId id =
          stored.isEmpty() || random.nextInt(4) == 0
              ? anyId()
              : stored.get(random.nextInt(stored.size()));
      int seq = 1 + random.nextInt(random.nextBoolean() ? 2 : 4);
      refs.add(
          DeliveryRef.newBuilder()
              .setId(id.toByteString())
              .setSeq(seq)
              .setZone(random.nextInt(4) == 0 ? ZONES[random.nextInt(ZONES.length)] : zone(id))
              .setDomain(random.nextInt(20) == 0 ? "other.example" : domain(id, seq))
              .build());
    }
    return refs;
  }

  private ClaimDeliveries claim(int node) {
    ClaimDeliveries claim =
        ClaimDeliveries.newBuilder()
            .setNode(node)
            .setEpoch(epoch(node))
            .addAllDeliveries(refs())
            .build();
    claims.add(claim);
    if (claims.size() > CLAIMS) {
      claims.removeFirst();
    }
    return claim;
  }

  /** Returns outcomes, mostly of claimed deliveries by the node that claimed them. */
  private Outcomes outcomes(int node) {
    if (!claims.isEmpty() && random.nextInt(4) > 0) {
      ClaimDeliveries claim = claims.get(random.nextInt(claims.size()));
      Outcomes.Builder outcomes =
          Outcomes.newBuilder().setNode(claim.getNode()).setEpoch(claim.getEpoch());
      for (DeliveryRef ref : claim.getDeliveriesList()) {
        if (random.nextBoolean()) {
          outcomes.addOutcomes(outcome(ref.getId(), ref.getSeq()));
        }
      }
      return outcomes.build();
    }
    Outcomes.Builder outcomes = Outcomes.newBuilder().setNode(node).setEpoch(epoch(node));
    for (int count = 1 + random.nextInt(5); count > 0; count--) {
      outcomes.addOutcomes(outcome(anyId().toByteString(), 1 + random.nextInt(4)));
    }
    return outcomes.build();
  }

  private Outcome outcome(ByteString id, int seq) {
    return Outcome.newBuilder()
        .setId(id)
        .setSeq(seq)
        .setKind(OutcomeKind.forNumber(1 + random.nextInt(6)))
        .setDelayMillis(random.nextInt(3000))
        .setReply("250 2.0.0 OK")
        .setNextZone(random.nextInt(3) == 0 ? ZONES[random.nextInt(ZONES.length)] : "")
        .build();
  }
}
