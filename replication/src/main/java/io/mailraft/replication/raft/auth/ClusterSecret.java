package io.mailraft.replication.raft.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import javax.crypto.spec.SecretKeySpec;

/**
 * Shared secret of the nodes of a cluster without certificates. All of them run on one machine.
 *
 * <p>Calls do not carry the secret. They carry a proof, which is valid for one callee and from one
 * moment on. Otherwise another local user could listen on the port of a stopped node, receive a
 * proof and use it later. The moment is a reading of the machine's monotonic clock, which is the
 * same in all processes and never set back.
 */
public final class ClusterSecret {
  private static final int CREATED_BYTES = 32;
  private static final int CHARACTERS_MIN = 16;
  private static final String ALGORITHM = "HmacSHA256";

  private final SecretKeySpec key;

  private ClusterSecret(String text) {
    this.key = new SecretKeySpec(text.getBytes(UTF_8), ALGORITHM);
  }

  /**
   * Reads the secret from a file. The first node of the cluster creates the file.
   *
   * @throws StoreException if the file cannot be used; the message says what to do
   */
  public static ClusterSecret open(Path file) throws IOException {
    byte[] random = new byte[CREATED_BYTES];
    new SecureRandom().nextBytes(random);
    String text;
    try {
      PrivateFiles.createIfMissing(file, HexFormat.of().formatHex(random) + "\n");
      text = Files.readString(file).strip();
    } catch (IOException e) {
      throw new StoreException(
          "cannot use the cluster's secret "
              + file
              + " ("
              + e
              + "); set cluster.secretFile to a file that the user of all nodes may read and"
              + " create",
          e);
    }
    if (PrivateFiles.isOpenToOthers(file)) {
      throw new StoreException(
          "the cluster's secret "
              + file
              + " can be used by other users; stop all nodes and delete it, and the next start"
              + " creates a new one with mode 0600");
    }
    if (!Files.getAttribute(file, "unix:uid")
        .equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))) {
      throw new StoreException(
          "the cluster's secret "
              + file
              + " belongs to another user; run all nodes as one user, or set cluster.secretFile");
    }
    if (text.length() < CHARACTERS_MIN) {
      throw new StoreException(
          "the cluster's secret "
              + file
              + " has "
              + text.length()
              + " characters and needs "
              + CHARACTERS_MIN
              + "; stop all nodes and delete it, and the next start creates a new one");
    }
    return new ClusterSecret(text);
  }

  /**
   * Returns a proof that the caller knows the secret.
   *
   * @param callee id of the node that is called
   * @param nanos {@link System#nanoTime} now
   */
  public String proof(String callee, long nanos) {
    return nanos + ":" + HexFormat.of().formatHex(hmac(callee, nanos));
  }

  /**
   * Returns whether a text is a proof for the given node.
   *
   * @param since earliest {@link System#nanoTime} at which the proof may have been made
   */
  boolean isProof(String text, String callee, long since) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      return false;
    }
    try {
      long nanos = Long.parseLong(text, 0, colon, 10);
      byte[] hmac = HexFormat.of().parseHex(text, colon + 1, text.length());
      return MessageDigest.isEqual(hmac, hmac(callee, nanos)) && nanos - since >= 0;
    } catch (IllegalArgumentException e) {
      return false; // Not a proof.
    }
  }

  private byte[] hmac(String callee, long nanos) {
    return Hashing.hmacSha256(key).hashString(callee + "\n" + nanos, UTF_8).asBytes();
  }
}
