package io.mailraft.delivery.tls;

import io.mailraft.runtime.text.AsciiCase;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** DNS names of a certificate (RFC 6125, RFC 7672 3.2.3). */
public final class CertificateNames {
  private static final int DNS_NAME = 2;
  private static final String WILDCARD = "*.";

  private CertificateNames() {}

  /**
   * Returns the DNS names in lower case. The common name of the subject counts only if there is no
   * other name.
   */
  public static List<String> of(X509Certificate certificate) throws CertificateParsingException {
    Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
    List<String> names =
        alternatives == null
            ? List.of()
            : alternatives.stream()
                .filter(name -> Objects.equals(name.get(0), DNS_NAME))
                .map(name -> AsciiCase.lower(name.get(1).toString()))
                .toList();
    return names.isEmpty() ? commonName(certificate) : names;
  }

  private static List<String> commonName(X509Certificate certificate) {
    try {
      return new LdapName(certificate.getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(part -> AsciiCase.equal(part.getType(), "CN"))
              .map(Rdn::getValue)
              .map(value -> AsciiCase.lower(value.toString()))
              .toList();
    } catch (InvalidNameException e) {
      return List.of();
    }
  }

  /** Returns whether a name in a certificate stands for a host. A wildcard matches one label. */
  public static boolean matches(String name, String host) {
    int dot = host.indexOf('.');
    return name.startsWith(WILDCARD)
        ? dot > 0 && name.substring(1).equals(host.substring(dot))
        : name.equals(host);
  }
}
