package io.mailraft.security.dkim;

import io.mailraft.api.secrets.DkimKeyState;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.delivery.dkim.PublicKeyRecord;

/**
 * Stored key of a domain.
 *
 * @param revision revision of the entry
 * @param writtenMillis time of the last change, Unix milliseconds
 */
public record DkimKey(
    String domain, String selector, StoredDkimKey stored, long revision, long writtenMillis) {

  /** Returns whether the key exists, and is not only a mark of a removed one. */
  boolean exists() {
    return stored.getState() != DkimKeyState.DKIM_KEY_REMOVED;
  }

  public boolean signs() {
    return stored.getState() == DkimKeyState.DKIM_KEY_SIGNING;
  }

  /** Returns the name of the DNS record. */
  public String recordName() {
    return PublicKeyRecord.name(domain, selector);
  }

  /** Returns domain and selector, without the encrypted key. */
  @Override
  public String toString() {
    return recordName();
  }
}
