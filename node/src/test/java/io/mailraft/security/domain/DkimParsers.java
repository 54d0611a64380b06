package io.mailraft.security.domain;

import io.mailraft.delivery.dkim.KeyAlgorithm;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class DkimParsers {
  private DkimParsers() {}

  public static Object privateKey(String pem) {
    return DkimKeyPair.parse(pem);
  }

  public static byte[] newKey() {
    return DkimKeyPair.generate(KeyAlgorithm.ED25519).privateKey();
  }
}
