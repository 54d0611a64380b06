package io.mailraft.security.join;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;

/**
 * Certificate that the {@link ClusterAuthority} has issued for this node.
 *
 * @param chain the certificate, then that of the authority
 */
record IssuedCertificate(PrivateKey key, List<X509Certificate> chain) {

  /** Sets the authorities that this node trusts. */
  static void writeAuthorities(PeerCertificateFiles files, List<X509Certificate> authorities)
      throws IOException {
    PrivateFiles.replace(files.authority(), pem(authorities.toArray()));
  }

  /**
   * Writes the certificate and its key. A crash leaves the previous pair or the new one. The node
   * must trust the authority already.
   */
  void write(PeerCertificateFiles files) throws IOException {
    // Members send the authority with their certificate, so that new nodes can recognize it.
    PrivateFiles.replace(
        files.certificate(),
        pem(new PemObject("PRIVATE KEY", key.getEncoded()))
            + pem(chain.getFirst(), chain.getLast()));
  }

  private static String pem(Object... objects) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
      for (Object each : objects) {
        pem.writeObject(each);
      }
    }
    return text.toString();
  }
}
