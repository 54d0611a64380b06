package io.mailraft.config.node;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * PEM files for mutual TLS between nodes.
 *
 * @param certificate certificate chain of this node
 * @param key private key of this node, PKCS #8
 * @param authority certificates of the authority that signed every node
 * @param issued whether the cluster issues and renews the certificate, instead of the operator
 */
public record PeerCertificateFiles(Path certificate, Path key, Path authority, boolean issued) {

  /** Files of the operator. */
  public PeerCertificateFiles(Path certificate, Path key, Path authority) {
    this(certificate, key, authority, false);
  }

  /**
   * Returns the files of a certificate that the cluster issues and renews. The certificate and its
   * key are in one file, so that they are replaced together.
   */
  public static PeerCertificateFiles issued(Path dataDirectory) {
    Path directory = dataDirectory.resolve("certificates");
    Path node = directory.resolve("node.pem");
    return new PeerCertificateFiles(node, node, directory.resolve("authority.pem"), true);
  }

  /** Returns the files of {@link #issued}, if this node has such a certificate. */
  static Optional<PeerCertificateFiles> findIssued(Path dataDirectory) {
    return Optional.of(issued(dataDirectory)).filter(files -> Files.exists(files.certificate()));
  }
}
