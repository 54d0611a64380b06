package io.mailraft.queue.model;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.log.IdempotencyKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Idempotency key of a request, with a fingerprint of the request. Repeated requests have the same
 * key and fingerprint.
 *
 * @param hash SHA-256 of the account and the client's key; also determines the shard
 * @param fingerprint SHA-256 of the request
 * @param extraDays days for which the key is known in addition to the usual day; without effect
 *     below format level 1
 */
public record RequestKey(ByteString hash, ByteString fingerprint, int extraDays) {
  /** Length of each hash, in bytes. */
  public static final int BYTES = 32;

  public RequestKey {
    if (hash.size() != BYTES || fingerprint.size() != BYTES) {
      throw new IllegalArgumentException(
          "request key with hashes of "
              + hash.size()
              + " and "
              + fingerprint.size()
              + " bytes; expected "
              + BYTES);
    }
  }

  /**
   * Creates the key of a request.
   *
   * @param account account of the client. Two accounts can use the same key independently
   * @param key idempotency key from the client
   * @param fingerprint SHA-256 of the request
   */
  public static RequestKey of(String account, String key, byte[] fingerprint) {
    byte[] owner = account.getBytes(StandardCharsets.UTF_8);
    Hasher digest = Hashing.sha256().newHasher();
    // The length prefix keeps different pairs of account and key from having the same input.
    digest.putBytes(ByteBuffer.allocate(Integer.BYTES).putInt(owner.length).flip());
    digest.putBytes(owner);
    digest.putBytes(key.getBytes(StandardCharsets.UTF_8));
    return new RequestKey(
        UnsafeByteOperations.unsafeWrap(digest.hash().asBytes()),
        ByteString.copyFrom(fingerprint),
        0);
  }

  /** Returns this key for a client that can repeat its request after more than a day. */
  public RequestKey withExtraDays(int days) {
    return new RequestKey(hash, fingerprint, days);
  }

  /** Returns the number of the shard that stores this key. */
  public int shard(int shards) {
    return Math.floorMod(hash.asReadOnlyByteBuffer().getInt(), shards);
  }

  public IdempotencyKey record() {
    return IdempotencyKey.newBuilder()
        .setHash(hash)
        .setFingerprint(fingerprint)
        .setExtraDays(extraDays)
        .build();
  }
}
