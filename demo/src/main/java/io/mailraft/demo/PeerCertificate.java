package io.mailraft.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;

/**
 * Certificate for the TLS connections between the nodes of a test cluster. The certificate covers
 * the addresses of all nodes.
 *
 * @param certificate PEM file of the nodes' certificate
 * @param key PEM file of its key
 * @param authority PEM file of the certificate authority
 * @param issuer the certificate authority
 */
public record PeerCertificate(Path certificate, Path key, Path authority, TestAuthority issuer) {
  /** Name of the certificate that {@link #make} creates. */
  public static final String CERTIFICATE_FILE = "node.crt";

  /** Name of the key that {@link #make} creates. */
  public static final String KEY_FILE = "node.key";

  /** Name of the certificate of the authority. */
  public static final String AUTHORITY_FILE = "ca.crt";

  /**
   * Creates an authority and a certificate in a directory.
   *
   * @param addresses IP addresses or host names of all nodes
   */
  public static PeerCertificate make(Path directory, List<String> addresses) throws IOException {
    Files.createDirectories(directory);
    return issue(
        TestAuthority.create("authority"), directory, "node", addresses, TestAuthority.END);
  }

  /**
   * Creates another certificate of the same authority in the same directory.
   *
   * @param name base name of the new files
   */
  public PeerCertificate another(String name, List<String> addresses) throws IOException {
    return another(name, addresses, TestAuthority.END);
  }

  /** Like {@link #another(String, List)}, for a certificate that expires at a given time. */
  public PeerCertificate another(String name, List<String> addresses, Instant end)
      throws IOException {
    return issue(issuer, certificate.resolveSibling(""), name, addresses, end);
  }

  private static PeerCertificate issue(
      TestAuthority issuer, Path directory, String name, List<String> addresses, Instant end)
      throws IOException {
    TestAuthority.Issued issued = issuer.issueForHosts(addresses, end);
    return new PeerCertificate(
        pem(directory, name + ".crt", "CERTIFICATE", issued.encodedCertificate()),
        pem(directory, name + ".key", "PRIVATE KEY", issued.key().getEncoded()),
        pem(directory, AUTHORITY_FILE, "CERTIFICATE", issuer.encodedCertificate()),
        issuer);
  }

  /** Writes a PEM file with a label like {@code PRIVATE KEY} (RFC 7468), and returns it. */
  public static Path pem(Path directory, String name, String kind, byte[] content)
      throws IOException {
    String text =
        "-----BEGIN %s-----\n%s\n-----END %s-----\n"
            .formatted(
                kind, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content), kind);
    return Files.writeString(directory.resolve(name), text);
  }
}
