package io.mailraft.demo.compose;

import io.mailraft.demo.PeerCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;

/**
 * Generator of the files that nodes with prepared settings share: a certificate, and the key for
 * secrets. The key of the authority is not stored.
 */
public final class NodeCredentials {
  private static final int KEY_BYTES = 32;

  private NodeCredentials() {}

  /**
   * Creates the files, unless an earlier run has completed them.
   *
   * @param args the directory, followed by the hosts of the nodes
   */
  public static void main(String[] args) throws IOException {
    Path directory = Path.of(args[0]);
    Path secretsKey = directory.resolve("secrets.key");
    if (Files.exists(secretsKey)) {
      return;
    }
    PeerCertificate certificate =
        PeerCertificate.make(directory, List.of(args).subList(1, args.length));
    Files.setPosixFilePermissions(certificate.key(), PosixFilePermissions.fromString("rw-------"));
    byte[] key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    // Only its owner can read a temporary file.
    Path written =
        Files.writeString(
            Files.createTempFile(directory, "secrets", ".new"), HexFormat.of().formatHex(key));
    Files.move(written, secretsKey, StandardCopyOption.ATOMIC_MOVE);
  }
}
