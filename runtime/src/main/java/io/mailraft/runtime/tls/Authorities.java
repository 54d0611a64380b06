package io.mailraft.runtime.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;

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
    return of(file.isPresent() ? read(file.get()) : List.of());
  }

  /** Like {@link #load}, but the authorities of the Java runtime stay valid. */
  public static TrustManagerFactory loadAdditional(Optional<Path> file) throws IOException {
    TrustManagerFactory runtime = of(List.of());
    if (file.isEmpty()) {
      return runtime;
    }
    List<Certificate> all = read(file.get());
    Collections.addAll(all, ChainLimits.manager(runtime).getAcceptedIssuers());
    return of(all);
  }

  /**
   * Returns the certificates of a PEM file.
   *
   * @throws IOException if the file cannot be read, or has no certificate
   */
  public static List<Certificate> read(Path file) throws IOException {
    try (InputStream in = Pem.open(file)) {
      List<Certificate> all =
          new ArrayList<>(CertificateFactory.getInstance("X.509").generateCertificates(in));
      if (all.isEmpty()) {
        throw new IOException("no certificate in " + file);
      }
      return all;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "cannot load certificate authorities: " + file + " is no PEM file with certificates", e);
    }
  }

  /** Returns trust in these authorities; without any, in those of the Java runtime. */
  public static TrustManagerFactory of(List<Certificate> authorities) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate certificate : authorities) {
        store.setCertificateEntry("authority-" + store.size(), certificate);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(authorities.isEmpty() ? null : store);
      return factory;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("the Java runtime cannot load certificate authorities", e);
    }
  }
}
