package io.mailraft.security.account;

import io.mailraft.queue.model.QueueException;
import java.util.List;
import java.util.Map;

/** Store of objects that API keys create, and that are removed with them. */
public interface KeyCreations {
  /**
   * Returns the objects of an account, like {@code webhook wh.1f}, with the {@linkplain
   * OwnKeys#lineage lineage} of their keys.
   */
  Map<String, List<String>> creators(String accountId);

  /**
   * Removes what a key has created, also through other keys.
   *
   * @throws QueueException if the result is unknown after a timeout; the call can be repeated
   */
  void removeCreatedBy(String accountId, String keyId) throws QueueException;
}
