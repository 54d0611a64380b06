package io.mailraft.queue.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.api.log.IdempotencyKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Idempotency key of a request, with a fingerprint of the request. Repeated requests have the same
 * key and fingerprint.
 *
 * @param hash SHA-256 of the account and the client's key; also determines the shard
 * @param fingerprint SHA-256 of the request
 */
public record RequestKey(ByteString hash, ByteString fingerprint) {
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
    MessageDigest digest = sha256();
    // The length prefix keeps different pairs of account and key from having the same input.
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(owner.length).flip());
    digest.update(owner);
    digest.update(key.getBytes(StandardCharsets.UTF_8));
    return new RequestKey(
        UnsafeByteOperations.unsafeWrap(digest.digest()), ByteString.copyFrom(fingerprint));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }

  /** Returns the number of the shard that stores this key. */
  public int shard(int shards) {
    return Math.floorMod(hash.asReadOnlyByteBuffer().getInt(), shards);
  }

  public IdempotencyKey record() {
    return IdempotencyKey.newBuilder().setHash(hash).setFingerprint(fingerprint).build();
  }
}
