package io.mailraft.replication.raft.auth;

import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;

/** Signatures with the keys of nodes. */
public final class Signatures {
  private Signatures() {}

  /** Returns the signature of data. */
  public static byte[] sign(PrivateKey key, byte[] data) throws GeneralSecurityException {
    Signature signature = algorithm(key);
    signature.initSign(key);
    signature.update(data);
    return signature.sign();
  }

  /** Returns whether the owner of a key has signed data. */
  public static boolean isValid(PublicKey key, byte[] data, byte[] signed)
      throws GeneralSecurityException {
    Signature signature = algorithm(key);
    signature.initVerify(key);
    signature.update(data);
    try {
      return signature.verify(signed);
    } catch (SignatureException e) {
      return false; // Not in the format of a signature.
    }
  }

  private static Signature algorithm(Key key) throws GeneralSecurityException {
    return Signature.getInstance(
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        });
  }
}
