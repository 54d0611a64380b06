package io.mailraft.runtime.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Loader of the certificate authorities that hosts are checked with. */
public final class Authorities {
  private Authorities() {}

  /**
   * Loads authorities.
   *
   * @param file PEM file; empty for the authorities of the Java runtime
   * @throws IOException if the file cannot be read, or has no certificate
   */
  public static TrustManagerFactory load(Optional<Path> file) throws IOException {
    try {
      @Nullable KeyStore store = null;
      if (file.isPresent()) {
        store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(file.get())) {
          for (Certificate certificate :
              CertificateFactory.getInstance("X.509").generateCertificates(in)) {
            store.setCertificateEntry("authority-" + store.size(), certificate);
          }
        }
        if (store.size() == 0) {
          throw new IOException("no certificate in " + file.get());
        }
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "cannot load certificate authorities" + file.map(f -> " of " + f).orElse(""), e);
    }
  }
}
