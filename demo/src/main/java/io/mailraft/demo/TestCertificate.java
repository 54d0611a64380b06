package io.mailraft.demo;

import java.io.IOException;
import javax.net.ssl.SSLContext;

/** Factory of self-signed certificates for sinks that offer STARTTLS. */
public final class TestCertificate {
  private TestCertificate() {}

  /**
   * Returns the TLS context of a server with a self-signed certificate for this host.
   *
   * @throws IOException if the JDK does not support an algorithm
   */
  public static SSLContext selfSigned(String host) throws IOException {
    return TestAuthority.create(host).own().context();
  }
}
