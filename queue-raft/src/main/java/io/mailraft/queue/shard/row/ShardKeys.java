package io.mailraft.queue.shard.row;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.queue.model.MessageId;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import io.mailraft.runtime.flow.Flow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Tables of a shard and the keys of their rows. Numbers in keys are big-endian, so rows are sorted
 * by number.
 *
 * <pre>
 * table                  key                      value               content
 * message                id                       StoredMessage       open messages
 * body                   id, chunk number         ContentRow          content, until the message
 *                                                                     ends
 * upload                 id                       StoredUpload        chunks that are not visible
 *                                                                     yet
 * open-count             id                       int                 number of open deliveries,
 *                                                                     if a message has several
 * delivery               id, seq                  StoredDelivery      open deliveries, and ended
 *                                                                     ones with a timeline
 * ready                  lane 0 id, seq           since               queued deliveries, oldest
 *                                                                     message first
 * claim                  id, seq                  StoredClaim         claimed deliveries
 * due                    millis, id, seq          lane 0              deferred deliveries by the
 *                                                 since               time of their next attempt
 * ended-message          id                       StoredMessage       ended messages; only the
 *                                                                     time of the end after their
 *                                                                     timeline was removed
 * timeline-expiry        account, millis, id      recipients (int)    ended messages with a
 *                                                                     timeline, by the time of
 *                                                                     their end; cluster events,
 *                                                                     with the key of the event
 * account-history        account                  StoredAccount-      size of the timelines of an
 *                                                 History             account
 * ended-expiry           millis, id               -                   ended messages without a
 *                                                                     timeline, by the time of
 *                                                                     their end
 * event                  id, log index, ordinal   StoredEvent         timelines
 * event-stream           log index, part          EventRow            the events of a log entry
 * count-journal          log index, part          StoredTallies       counts that the statistics
 *                                                                     lack
 * search-index           SearchRow                -                   messages by sender,
 *                                                                     recipient, tag, subject and
 *                                                                     Message-ID
 * shard-state            name                     see its keys        single rows about the whole
 *                                                                     shard
 * notification           millis, id, kind, seq    StoredNotification  open notifications, by the
 *                                                                     time at which they are
 *                                                                     written
 * message-notifications  id                       StoredNotifications open notifications of a
 *                                                                     message
 * delay-check            millis, id               -                   later checks of messages for
 *                                                                     delays
 * deadline               millis, id               -                   messages with a time at
 *                                                                     which their open deliveries
 *                                                                     expire
 * claim-operation        id, seq                  DeliveryOperation   operations that apply when a
 *                                                                     claim ends
 * poison                 id, seq                  -                   deliveries that are held as
 *                                                                     poison
 * counter                lane                     StoredCounter       open deliveries by state
 * fence                  node number              StoredFence         lease epochs
 * idempotency-key        hash                     stem, fingerprint   idempotency keys
 * idempotency-expiry     millis, hash             -                   idempotency keys by the time
 *                                                                     of their message
 * </pre>
 *
 * <p>{@code lane} is zone 0 domain 0 flow. {@code since} is the time since which a delivery waits
 * for an attempt. It is only set if the message was to be sent later.
 */
public final class ShardKeys {
  public static final Table MESSAGE = new Table("message", Removal.ONCE, false);
  public static final Table BODY = new Table("body", Removal.ONCE, true);
  public static final Table UPLOAD = new Table("upload", Removal.ANY, false);
  public static final Table OPEN_COUNT = new Table("open-count", Removal.ANY, false);
  public static final Table DELIVERY = new Table("delivery", Removal.ANY, false);
  public static final Table READY = Table.queue("ready");
  public static final Table CLAIM = Table.queue("claim");
  public static final Table DUE = Table.queue("due");
  public static final Table ENDED_MESSAGE = new Table("ended-message", Removal.ONCE, false);
  public static final Table TIMELINE_EXPIRY = new Table("timeline-expiry", Removal.ONCE, false);
  public static final Table ACCOUNT_HISTORY = new Table("account-history", Removal.ANY, false);
  public static final Table ENDED_EXPIRY = Table.queue("ended-expiry");
  public static final Table EVENT = new Table("event", Removal.ONCE, false);
  public static final Table EVENT_STREAM = new Table("event-stream", Removal.ANY, false, true);
  public static final Table COUNT_JOURNAL = Table.queue("count-journal");
  public static final Table SEARCH_INDEX = new Table("search-index", Removal.ONCE, false);
  public static final Table SHARD_STATE = new Table("shard-state", Removal.ANY, false);
  public static final Table NOTIFICATION = new Table("notification", Removal.ANY, false);
  public static final Table MESSAGE_NOTIFICATIONS =
      new Table("message-notifications", Removal.ANY, false);
  public static final Table DELAY_CHECK = new Table("delay-check", Removal.ANY, false);
  public static final Table DEADLINE = new Table("deadline", Removal.ANY, false);
  public static final Table CLAIM_OPERATION = new Table("claim-operation", Removal.ANY, false);
  public static final Table POISON = new Table("poison", Removal.ANY, false);
  public static final Table COUNTER = new Table("counter", Removal.ANY, false);
  public static final Table FENCE = new Table("fence", Removal.ANY, false);
  public static final Table IDEMPOTENCY_KEY = new Table("idempotency-key", Removal.ONCE, false);
  public static final Table IDEMPOTENCY_EXPIRY = Table.queue("idempotency-expiry");

  public static final List<Table> ALL =
      List.of(
          MESSAGE,
          BODY,
          UPLOAD,
          OPEN_COUNT,
          DELIVERY,
          READY,
          CLAIM,
          DUE,
          ENDED_MESSAGE,
          TIMELINE_EXPIRY,
          ACCOUNT_HISTORY,
          ENDED_EXPIRY,
          EVENT,
          EVENT_STREAM,
          COUNT_JOURNAL,
          SEARCH_INDEX,
          SHARD_STATE,
          NOTIFICATION,
          MESSAGE_NOTIFICATIONS,
          DELAY_CHECK,
          DEADLINE,
          CLAIM_OPERATION,
          POISON,
          COUNTER,
          FENCE,
          IDEMPOTENCY_KEY,
          IDEMPOTENCY_EXPIRY);

  public static final byte[] NONE = new byte[0];
  public static final byte[] FIRST = new byte[0];

  /** Key in {@link #SHARD_STATE}: totals of the message history, a {@code StoredHistory}. */
  public static final byte[] HISTORY_TOTALS = "history".getBytes(StandardCharsets.UTF_8);

  /** Key in {@link #SHARD_STATE}: start of the waiting time, a {@code StoredExpiryClock}. */
  static final byte[] EXPIRY_CLOCK = "expiry-clock".getBytes(StandardCharsets.UTF_8);

  /** Key in {@link #SHARD_STATE}: id below which all open messages were checked for delays. */
  public static final byte[] DELAY_CURSOR = "delay-cursor".getBytes(StandardCharsets.UTF_8);

  /** Key in {@link #SHARD_STATE}: highest number of shards in a {@code FenceKeys}, an int. */
  public static final byte[] KEY_FENCE = "key-fence".getBytes(StandardCharsets.UTF_8);

  /** Key in {@link #SHARD_STATE}: an {@code Entry} with all records that were skipped. */
  static final byte[] SKIPPED = "skipped".getBytes(StandardCharsets.UTF_8);

  /** Key in {@link #SHARD_STATE}: see {@link ForwardedBytes}, a long. */
  static final byte[] FORWARDED_BYTES = "forwarded-bytes".getBytes(StandardCharsets.UTF_8);

  private static final int ID = MessageId.BYTES;
  private static final int NOTIFICATION_BYTES = Long.BYTES + ID + 1 + Integer.BYTES;
  private static final int EVENT_BYTES = ID + Long.BYTES + Integer.BYTES;

  private ShardKeys() {}

  /** Returns a key after all keys that begin with an id, a time or a name. */
  public static byte[] end() {
    return new byte[] {(byte) 0xff};
  }

  public static byte[] message(MessageId id) {
    return putId(ByteBuffer.allocate(ID), id).array();
  }

  public static byte[] body(MessageId id, int chunk) {
    return putId(ByteBuffer.allocate(ID + 4), id).putInt(chunk).array();
  }

  public static byte[] delivery(DeliveryId delivery) {
    return putDelivery(ByteBuffer.allocate(ID + 4), delivery).array();
  }

  public static byte[] lane(Lane lane) {
    return (lane.zone() + '\0' + lane.domain() + '\0' + lane.flow().text())
        .getBytes(StandardCharsets.UTF_8);
  }

  public static Lane lane(byte[] row) {
    String text = new String(row, StandardCharsets.UTF_8);
    int zero = text.indexOf('\0');
    int second = text.indexOf('\0', zero + 1);
    return new Lane(
        text.substring(0, zero),
        text.substring(zero + 1, second),
        Flow.parse(text.substring(second + 1)));
  }

  /** Returns the first key of a domain in {@link #COUNTER}. */
  public static byte[] domainFirst(String zone, String domain) {
    return zoneFirst(zone + '\0' + domain);
  }

  /** Returns the exclusive end of the keys of a domain in {@link #COUNTER}. */
  public static byte[] domainEnd(String zone, String domain) {
    return zoneEnd(zone + '\0' + domain);
  }

  /** Returns the first key of a lane in {@link #READY}. */
  public static byte[] readyFirst(Lane lane) {
    byte[] prefix = lane(lane);
    return Arrays.copyOf(prefix, prefix.length + 1);
  }

  /** Returns the exclusive end of the keys of a lane in {@link #READY}. */
  public static byte[] readyEnd(Lane lane) {
    byte[] end = readyFirst(lane);
    end[end.length - 1] = 1;
    return end;
  }

  /** Returns the first key of a zone in {@link #READY}. */
  public static byte[] zoneFirst(String zone) {
    return (zone + '\0').getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the exclusive end of the keys of a zone in {@link #READY}. */
  public static byte[] zoneEnd(String zone) {
    byte[] end = zoneFirst(zone);
    end[end.length - 1] = 1;
    return end;
  }

  /**
   * Returns the value of a row of {@link #READY}.
   *
   * @param sinceMillis as in {@link io.mailraft.api.stored.StoredDelivery}
   */
  public static byte[] readyValue(long sinceMillis) {
    return sinceMillis == 0 ? NONE : millis(sinceMillis);
  }

  /**
   * Returns the time since which a delivery waits, from a value of {@link #READY}; 0 if it is not
   * set.
   */
  public static long readySince(byte[] value) {
    return value.length == 0 ? 0 : firstMillis(value);
  }

  /**
   * Returns the value of a row of {@link #DUE}.
   *
   * @param sinceMillis as in {@link io.mailraft.api.stored.StoredDelivery}
   */
  public static byte[] dueValue(Lane lane, long sinceMillis) {
    byte[] name = lane(lane);
    return sinceMillis == 0
        ? name
        : ByteBuffer.allocate(name.length + 1 + Long.BYTES)
            .put(name)
            .put((byte) 0)
            .putLong(sinceMillis)
            .array();
  }

  /** Returns the lane in a value of {@link #DUE}. */
  public static Lane dueLane(byte[] value) {
    return lane(Arrays.copyOf(value, dueLaneBytes(value)));
  }

  /**
   * Returns the time since which a delivery waits, from a value of {@link #DUE}; 0 if it is not
   * set.
   */
  public static long dueSince(byte[] value) {
    int end = dueLaneBytes(value);
    return end == value.length ? 0 : ByteBuffer.wrap(value).getLong(end + 1);
  }

  /** Returns the number of bytes before the third NUL. Zones, domains and flows contain no NUL. */
  private static int dueLaneBytes(byte[] value) {
    int zeros = 0;
    for (int i = 0; i < value.length; i++) {
      zeros += value[i] == 0 ? 1 : 0;
      if (zeros == 3) {
        return i;
      }
    }
    return value.length;
  }

  /** Returns the lane at the start of a key of {@link #READY}. */
  public static Lane readyLane(byte[] key) {
    return lane(Arrays.copyOf(key, key.length - ID - 4 - 1));
  }

  public static byte[] ready(Lane lane, DeliveryId delivery) {
    byte[] prefix = readyFirst(lane);
    return putDelivery(ByteBuffer.allocate(prefix.length + ID + 4).put(prefix), delivery).array();
  }

  public static byte[] due(long millis, DeliveryId delivery) {
    return putDelivery(ByteBuffer.allocate(8 + ID + 4).putLong(millis), delivery).array();
  }

  public static byte[] millis(long millis) {
    return ByteBuffer.allocate(8).putLong(millis).array();
  }

  /** Returns the key of a message in a table that is sorted by a time. */
  public static byte[] timed(long millis, MessageId id) {
    return putId(ByteBuffer.allocate(8 + ID).putLong(millis), id).array();
  }

  /**
   * Returns the key of an account in {@link #ACCOUNT_HISTORY}: the length of its id, and the id.
   */
  public static byte[] account(String account) {
    byte[] id = account.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(4 + id.length).putInt(id.length).put(id).array();
  }

  /** Returns the account at the start of a key. */
  public static String account(byte[] key) {
    return new String(key, 4, number(key), StandardCharsets.UTF_8);
  }

  /**
   * Returns a key of {@link #TIMELINE_EXPIRY}.
   *
   * @param row key of a message or a cluster event; {@link #NONE} for the bound of a scan
   */
  public static byte[] expiry(String account, long millis, byte[] row) {
    byte[] prefix = account(account);
    return ByteBuffer.allocate(prefix.length + 8 + row.length)
        .put(prefix)
        .putLong(millis)
        .put(row)
        .array();
  }

  /** Returns the time in a key of {@link #TIMELINE_EXPIRY}. */
  public static long expiryMillis(byte[] key) {
    return ByteBuffer.wrap(key).getLong(4 + number(key));
  }

  /** Returns the key of the message or cluster event in a key of {@link #TIMELINE_EXPIRY}. */
  public static byte[] expiryRow(byte[] key) {
    return Arrays.copyOfRange(key, 4 + number(key) + 8, key.length);
  }

  /**
   * Returns the key of an open notification.
   *
   * @param id the message, because rows omit it
   */
  public static byte[] notification(MessageId id, NotificationRef ref) {
    return putId(ByteBuffer.allocate(NOTIFICATION_BYTES).putLong(ref.getDueMillis()), id)
        .put((byte) ref.getKindValue())
        .putInt(ref.getFirstSeq())
        .array();
  }

  /** Returns the notification in its key. */
  public static NotificationRef notification(byte[] key) {
    ByteBuffer row = ByteBuffer.wrap(key);
    return NotificationRef.newBuilder()
        .setDueMillis(row.getLong())
        .setId(new MessageId(row.getLong(), row.get() & 0xff).toByteString())
        .setKindValue(row.get())
        .setFirstSeq(row.getInt())
        .build();
  }

  public static byte[] keyAge(long millis, ByteString hash) {
    ByteBuffer key = ByteBuffer.allocate(8 + hash.size()).putLong(millis);
    hash.copyTo(key);
    return key.array();
  }

  /** Returns the hash at the end of a key of {@link #IDEMPOTENCY_EXPIRY}. */
  public static byte[] lastKey(byte[] age) {
    return Arrays.copyOfRange(age, 8, age.length);
  }

  public static byte[] event(MessageId id, long index, int ordinal) {
    return putId(ByteBuffer.allocate(EVENT_BYTES), id).putLong(index).putInt(ordinal).array();
  }

  /** Returns the first key of the events of a message. */
  public static byte[] eventFirst(MessageId id) {
    return message(id);
  }

  /** Returns the exclusive end of the keys of the events of a message. */
  public static byte[] eventEnd(MessageId id) {
    return event(id, -1, -1);
  }

  /** Returns the log index in a key of {@link #EVENT}. */
  public static long eventIndex(byte[] key) {
    return ByteBuffer.wrap(key).getLong(ID);
  }

  /** Returns the ordinal in a key of {@link #EVENT}. */
  public static int eventOrdinal(byte[] key) {
    return ByteBuffer.wrap(key).getInt(ID + Long.BYTES);
  }

  public static byte[] number(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }

  public static int number(byte[] row) {
    return ByteBuffer.wrap(row).getInt();
  }

  public static long firstMillis(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  /** Returns the delivery at the end of a key that ends with id and seq. */
  public static DeliveryId lastDelivery(byte[] key) {
    ByteBuffer tail = ByteBuffer.wrap(key, key.length - ID - 4, ID + 4);
    return new DeliveryId(new MessageId(tail.getLong(), tail.get() & 0xff), tail.getInt());
  }

  /** Returns the message at the end of a key that ends with an id. */
  public static MessageId lastMessage(byte[] key) {
    ByteBuffer tail = ByteBuffer.wrap(key, key.length - ID, ID);
    return new MessageId(tail.getLong(), tail.get() & 0xff);
  }

  /** Returns the smallest key that is greater than the given one. */
  public static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  private static ByteBuffer putId(ByteBuffer out, MessageId id) {
    return out.putLong(id.stem()).put((byte) id.shard());
  }

  private static ByteBuffer putDelivery(ByteBuffer out, DeliveryId delivery) {
    return putId(out, delivery.message()).putInt(delivery.seq());
  }
}
