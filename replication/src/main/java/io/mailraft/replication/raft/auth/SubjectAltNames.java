package io.mailraft.replication.raft.auth;

import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Host names of a certificate: the DNS names and IP addresses of its subjectAltName. */
record SubjectAltNames(List<String> dnsNames, List<InetAddress> addresses) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final SubjectAltNames NONE = new SubjectAltNames(List.of(), List.of());

  /** Returns the names of the peer's certificate; none if there is no readable certificate. */
  static SubjectAltNames of(@Nullable SSLSession session) {
    return certificate(session).map(SubjectAltNames::ofCertificate).orElse(NONE);
  }

  /** Returns the certificate of the peer; empty if there is no readable one. */
  static Optional<X509Certificate> certificate(@Nullable SSLSession session) {
    try {
      Certificate[] chain = session == null ? new Certificate[0] : session.getPeerCertificates();
      return chain.length > 0 && chain[0] instanceof X509Certificate certificate
          ? Optional.of(certificate)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  /** Returns the names of a certificate; none if they cannot be read. */
  static SubjectAltNames ofCertificate(X509Certificate certificate) {
    List<String> dnsNames = new ArrayList<>();
    List<InetAddress> addresses = new ArrayList<>();
    for (List<?> name : subjectAltNames(certificate)) {
      if (name.get(1) instanceof String text) {
        if (name.getFirst().equals(DNS_NAME)) {
          dnsNames.add(AsciiCase.lower(text));
        } else if (name.getFirst().equals(IP_ADDRESS)) {
          addresses.add(InetAddress.ofLiteral(text));
        }
      }
    }
    return new SubjectAltNames(dnsNames, addresses);
  }

  private static Collection<List<?>> subjectAltNames(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null ? List.of() : names;
    } catch (CertificateParsingException e) {
      return List.of(); // A certificate without names matches no node.
    }
  }

  /**
   * Returns whether the certificate is valid for a host. The rules are those of TLS clients: a
   * {@code *} matches the first label of a DNS name.
   *
   * @param host DNS name or address literal
   */
  boolean include(String host) {
    InetAddress address = literal(host);
    if (address != null) {
      return addresses.contains(address);
    }
    String name = AsciiCase.lower(host);
    int dot = name.indexOf('.');
    return dnsNames.contains(name) || (dot > 0 && dnsNames.contains("*" + name.substring(dot)));
  }

  private static @Nullable InetAddress literal(String host) {
    try {
      return InetAddress.ofLiteral(host);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  @Override
  public String toString() {
    List<String> all = new ArrayList<>(dnsNames);
    addresses.forEach(address -> all.add(address.getHostAddress()));
    return all.isEmpty() ? "no host" : String.join(", ", all);
  }
}
