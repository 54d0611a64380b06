package io.mailraft.ingress.http.v1;

import com.google.common.hash.Hashing;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.RequestKey;
import java.util.Optional;

/**
 * Idempotency key of a request, by which repeated requests are recognized.
 *
 * @param account account or named user, as in {@link ApiClient#user}
 * @param key key that the client chose
 * @param batchSize number of messages that a repeated batch must have, too; 0 if it does not matter
 */
public record IdempotencyKeyHeader(String account, String key, int batchSize) {
  static final String HEADER = "Idempotency-Key";
  static final int CHARS_MAX = 255;

  /**
   * Reads the key from the request header.
   *
   * @throws InputException if the key is invalid
   */
  public static Optional<IdempotencyKeyHeader> of(HttpCall exchange, ApiClient apiClient)
      throws InputException {
    Optional<String> key = exchange.header(HEADER);
    if (key.isEmpty()) {
      return Optional.empty();
    }
    String text = key.get().strip();
    if (text.isEmpty()
        || text.length() > CHARS_MAX
        || !text.chars().allMatch(c -> c >= ' ' && c <= '~')) {
      throw new InputException(
          Fault.INVALID_PARAMETER,
          HEADER + ": must be 1 to " + CHARS_MAX + " printable ASCII characters");
    }
    return Optional.of(new IdempotencyKeyHeader(apiClient.user(), text, 0));
  }

  RequestKey with(byte[] fingerprint) {
    return RequestKey.of(
        account,
        key,
        batchSize == 0
            ? fingerprint
            : Hashing.sha256()
                .newHasher()
                .putBytes(fingerprint)
                .putInt(batchSize)
                .hash()
                .asBytes());
  }

  /**
   * Returns the key of one message of a batch. The line end makes it distinct from all keys of
   * clients.
   */
  IdempotencyKeyHeader item(int index, int requiredSize) {
    return new IdempotencyKeyHeader(account, key + "\n" + index, requiredSize);
  }
}
