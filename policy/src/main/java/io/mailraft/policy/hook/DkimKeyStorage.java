package io.mailraft.policy.hook;

import io.mailraft.api.log.DkimChoice;
import java.io.IOException;

/** Storage of the DKIM keys that the answers of hooks contain. */
@FunctionalInterface
public interface DkimKeyStorage {

  /**
   * Stores private keys, and returns the choice with their ids instead.
   *
   * @throws IOException if a key is invalid; the message contains nothing of the key
   */
  DkimChoice store(DkimChoice choice) throws IOException;
}
