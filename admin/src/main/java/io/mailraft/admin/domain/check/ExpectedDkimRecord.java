package io.mailraft.admin.domain.check;

import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.security.domain.DkimKeys;
import io.mailraft.security.domain.Domain;
import java.io.IOException;
import java.util.List;

/**
 * DNS record that must be published for a DKIM key.
 *
 * @param name name of the record, without a dot at its end
 * @param text text to publish
 * @param signs whether mail is signed with the key
 */
record ExpectedDkimRecord(String name, String text, boolean signs, KeyReader privateKey) {
  /** Reader of a private key, which is stored encrypted. */
  @FunctionalInterface
  interface KeyReader {
    /**
     * Returns the key.
     *
     * @throws IOException if this node cannot decrypt the key, or the key is damaged
     */
    SigningKey read() throws IOException;
  }

  /** Returns the records of the keys of a domain that sign, or will do so. */
  static List<ExpectedDkimRecord> of(DkimKeys keys, Domain domain) {
    return domain.keys().stream()
        .filter(key -> key.signs() || key.waits())
        .map(key ->
            new ExpectedDkimRecord(
                key.recordName(),
                key.stored().getRecord(),
                key.signs(),
                () -> keys.signingKey(domain, key)))
        .toList();
  }
}
