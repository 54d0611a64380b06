package io.mailraft.queue.shard.row;

import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Keys of the search index: the kind of value, the hash of the value, the message id, and for
 * recipients the number of the delivery. Different values can have the same hash, so a search must
 * compare the values of the messages that it finds. Case is ignored for ASCII letters only. Case
 * folding of other letters depends on the Unicode version, and all replicas must agree.
 */
public final class SearchRow {
  /** Kind of indexed value. */
  public enum Kind {
    SENDER('s'),
    RECIPIENT('r'),
    TAG('t'),
    SUBJECT_WORD('w'),
    MESSAGE_ID('m');

    private final byte letter;

    Kind(char letter) {
      this.letter = (byte) letter;
    }
  }

  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;
  private static final int HEAD_BYTES = 1 + Long.BYTES;
  private static final int KEY_BYTES = HEAD_BYTES + MessageId.BYTES + Integer.BYTES;

  private SearchRow() {}

  /**
   * Returns the index keys of a message. The deliveries must be sorted by number, starting at 1.
   */
  public static List<byte[]> keys(
      MessageId id, StoredMessage message, List<StoredDelivery> deliveries) {
    List<String> tags = message.getEnvelope().getTagsList();
    List<Long> words = message.getEnvelope().getSubjectWordsList();
    List<byte[]> keys = new ArrayList<>(2 + tags.size() + words.size() + deliveries.size());
    keys.add(key(Kind.SENDER, message.getEnvelope().getSender(), id, 0));
    keys.add(
        key(Kind.MESSAGE_ID, MessageIdField.bare(message.getEnvelope().getMessageId()), id, 0));
    tags.forEach(tag -> keys.add(key(Kind.TAG, tag, id, 0)));
    words.forEach(word -> keys.add(key(Kind.SUBJECT_WORD, word, id, 0)));
    for (int i = 0; i < deliveries.size(); i++) {
      keys.add(key(Kind.RECIPIENT, deliveries.get(i).getAddress(), id, i + 1));
    }
    return keys;
  }

  /** Returns the key of a message. Keys of a value are sorted by message id. */
  public static byte[] key(Kind kind, String value, MessageId id, int seq) {
    return key(kind, hash(value), id, seq);
  }

  private static byte[] key(Kind kind, long hash, MessageId id, int seq) {
    return ByteBuffer.allocate(KEY_BYTES)
        .put(kind.letter)
        .putLong(hash)
        .putLong(id.stem())
        .put((byte) id.shard())
        .putInt(seq)
        .array();
  }

  /** Returns the 64-bit FNV-1a hash, which is equal on every machine and in every version. */
  static long hash(String value) {
    long hash = FNV_OFFSET;
    for (byte each : AsciiCase.lower(value).getBytes(StandardCharsets.UTF_8)) {
      hash = (hash ^ (each & 0xff)) * FNV_PRIME;
    }
    return hash;
  }
}
