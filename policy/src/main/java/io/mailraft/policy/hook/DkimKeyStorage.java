package io.mailraft.policy.hook;

import io.mailraft.api.log.DkimKey;
import java.io.IOException;

/** Storage of the DKIM keys that the answers of hooks contain. */
@FunctionalInterface
public interface DkimKeyStorage {

  /**
   * Stores a private key, and returns the reference to it that a message can contain.
   *
   * @param pem private key in PEM format
   * @throws IOException if the key or a name is invalid; the message contains nothing of the key
   */
  DkimKey store(String domain, String selector, String pem) throws IOException;
}
