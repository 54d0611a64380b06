package io.mailraft.demo;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Certificate authority for test servers.
 *
 * <p>The JDK has no public API to create certificates, only the program keytool, which takes a
 * second for each. This class therefore writes the fields of a certificate (RFC 5280 4.1) as DER.
 */
public final class TestAuthority {
  private static final char[] NO_PASSWORD = {};
  private static final int BOOLEAN = 0x01;
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int UTF8_STRING = 0x0c;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int SET = 0x31;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;
  private static final byte[] TRUE = {(byte) 0xff};
  private static final byte[] COMMON_NAME = HexFormat.of().parseHex("0603550403");
  private static final byte[] ALTERNATIVE_NAME = HexFormat.of().parseHex("0603551d11");
  private static final byte[] BASIC_CONSTRAINTS = HexFormat.of().parseHex("0603551d13");
  private static final byte[] POLICIES = HexFormat.of().parseHex("0603551d20");
  private static final byte[] POLICY = HexFormat.of().parseHex("06028837");
  private static final byte[] ECDSA_WITH_SHA256 =
      HexFormat.of().parseHex("300a06082a8648ce3d040302");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Instant BEGINNING = Instant.parse("2000-01-01T00:00:00Z");
  static final Instant END = Instant.parse("2099-12-31T00:00:00Z");

  private final String name;
  private final KeyPair pair;
  private final X509Certificate certificate;

  /**
   * Certificate of a server, and its TLS context. The server also sends the certificate of the
   * authority.
   */
  public record Server(List<X509Certificate> certificates, SSLContext context) {
    /** Returns the certificate of the server itself. */
    public X509Certificate certificate() {
      return certificates.getFirst();
    }

    /** Returns the certificates that the server sends. */
    public X509Certificate[] chain() {
      return certificates.toArray(X509Certificate[]::new);
    }
  }

  /** Certificate and its key. */
  record Issued(X509Certificate certificate, PrivateKey key) {
    byte[] encodedCertificate() throws IOException {
      return encoded(certificate);
    }
  }

  private TestAuthority(String name, KeyPair pair, X509Certificate certificate) {
    this.name = name;
    this.pair = pair;
    this.certificate = certificate;
  }

  /**
   * Creates an authority.
   *
   * @throws IOException if the JDK does not support an algorithm
   */
  public static TestAuthority create(String name) throws IOException {
    try {
      KeyPair pair = keyPair();
      return new TestAuthority(
          name, pair, certificate(name, pair.getPublic(), name, pair, BEGINNING, END));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create a certificate", e);
    }
  }

  /** Returns the certificate of the authority. */
  public X509Certificate certificate() {
    return certificate;
  }

  /** Returns a server that uses the certificate of the authority itself. */
  Server own() throws IOException {
    return server(pair, certificate);
  }

  /** Issues a certificate for DNS names. */
  public Server issue(String... dnsNames) throws IOException {
    return issueUntil(END, dnsNames);
  }

  /** Issues a certificate that expires at a given time. */
  public Server issueUntil(Instant end, String... dnsNames) throws IOException {
    try {
      KeyPair own = keyPair();
      return server(
          own,
          certificate(
              "server",
              own.getPublic(),
              name,
              pair,
              BEGINNING,
              end,
              Arrays.stream(dnsNames).map(TestAuthority::dnsName).toArray(byte[][]::new)),
          certificate);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create a certificate", e);
    }
  }

  /**
   * Issues a certificate through authorities that each have another one above them. The server
   * sends all certificates.
   *
   * @param levels number of authorities between this one and the server
   * @param copies number of different certificates of each of these authorities
   * @param policies number of times that each certificate lists the same policy
   */
  public Server issueThrough(int levels, int copies, int policies, String dnsName)
      throws IOException {
    byte[][] listed = new byte[policies][];
    Arrays.fill(listed, der(SEQUENCE, POLICY));
    byte[] more =
        policies == 0
            ? new byte[0]
            : der(SEQUENCE, POLICIES, der(OCTET_STRING, der(SEQUENCE, listed)));
    try {
      List<X509Certificate> chain = new ArrayList<>(List.of(certificate));
      String issuer = name;
      KeyPair issuerPair = pair;
      for (int level = 0; level < levels; level++) {
        KeyPair own = keyPair();
        String subject = "level " + level;
        for (int copy = 0; copy < copies; copy++) {
          byte[] extensions = concat(extension(), extension(dnsName("c" + copy)), more);
          chain.addFirst(
              signed(subject, own.getPublic(), issuer, issuerPair, BEGINNING, END, extensions));
        }
        issuer = subject;
        issuerPair = own;
      }
      KeyPair own = keyPair();
      byte[] extensions = extension(dnsName(dnsName));
      chain.addFirst(
          signed("server", own.getPublic(), issuer, issuerPair, BEGINNING, END, extensions));
      return server(own, chain.toArray(X509Certificate[]::new));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create a certificate", e);
    }
  }

  private static byte[] dnsName(String name) {
    return der(DNS_NAME, ascii(name));
  }

  private static byte[] hostName(String host) {
    try {
      return der(IP_ADDRESS, InetAddress.ofLiteral(host).getAddress());
    } catch (IllegalArgumentException noAddress) {
      return dnsName(host);
    }
  }

  /** Issues a certificate for IP addresses and DNS names, for a server that is also a client. */
  Issued issueForHosts(List<String> hosts, Instant end) throws IOException {
    try {
      KeyPair own = keyPair();
      byte[][] names = hosts.stream().map(TestAuthority::hostName).toArray(byte[][]::new);
      return new Issued(
          certificate("node", own.getPublic(), name, pair, BEGINNING, end, names),
          own.getPrivate());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create a certificate", e);
    }
  }

  byte[] encodedCertificate() throws IOException {
    return encoded(certificate);
  }

  private static byte[] encoded(X509Certificate certificate) throws IOException {
    try {
      return certificate.getEncoded();
    } catch (CertificateEncodingException e) {
      throw new IOException("cannot encode a certificate", e);
    }
  }

  /** Returns the trust managers of a client that trusts only this authority. */
  public TrustManagerFactory trust() throws IOException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, NO_PASSWORD);
      store.setCertificateEntry("authority", certificate);
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create trust managers", e);
    }
  }

  private static KeyPair keyPair() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    return generator.generateKeyPair();
  }

  private static Server server(KeyPair pair, X509Certificate... chain) throws IOException {
    try {
      // Unlike PKCS12, this type accepts chains in any order.
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, NO_PASSWORD);
      store.setKeyEntry("server", pair.getPrivate(), NO_PASSWORD, chain);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, NO_PASSWORD);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), null, null);
      return new Server(List.of(chain), context);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create a TLS context", e);
    }
  }

  /**
   * Creates the certificate of a server, or without names that of an authority.
   *
   * @param names DER of the alternative names
   */
  private static X509Certificate certificate(
      String subject,
      PublicKey key,
      String issuer,
      KeyPair issuerPair,
      Instant start,
      Instant end,
      byte[]... names)
      throws GeneralSecurityException {
    return signed(subject, key, issuer, issuerPair, start, end, extension(names));
  }

  /** Returns the extension with the names of a server, or without names that of an authority. */
  private static byte[] extension(byte[]... names) {
    return names.length == 0
        ? der(
            SEQUENCE,
            BASIC_CONSTRAINTS,
            der(BOOLEAN, TRUE),
            der(OCTET_STRING, der(SEQUENCE, der(BOOLEAN, TRUE))))
        : der(SEQUENCE, ALTERNATIVE_NAME, der(OCTET_STRING, der(SEQUENCE, names)));
  }

  private static X509Certificate signed(
      String subject,
      PublicKey key,
      String issuer,
      KeyPair issuerPair,
      Instant start,
      Instant end,
      byte[] extensions)
      throws GeneralSecurityException {
    byte[] tbsCertificate =
        der(
            SEQUENCE,
            der(VERSION, der(INTEGER, new byte[] {2})),
            der(INTEGER, new byte[] {1}),
            ECDSA_WITH_SHA256,
            commonName(issuer),
            der(
                SEQUENCE,
                der(GENERALIZED_TIME, ascii(TIME.format(start))),
                der(GENERALIZED_TIME, ascii(TIME.format(end)))),
            commonName(subject),
            key.getEncoded(),
            der(EXTENSIONS, der(SEQUENCE, extensions)));
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(issuerPair.getPrivate());
    signature.update(tbsCertificate);
    byte[] signed =
        der(
            SEQUENCE,
            tbsCertificate,
            ECDSA_WITH_SHA256,
            der(BIT_STRING, new byte[] {0}, signature.sign()));
    Certificate made =
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(signed));
    return (X509Certificate) made;
  }

  private static byte[] commonName(String name) {
    return der(
        SEQUENCE,
        der(
            SET,
            der(SEQUENCE, COMMON_NAME, der(UTF8_STRING, name.getBytes(StandardCharsets.UTF_8)))));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] concat(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      all.writeBytes(part);
    }
    return all.toByteArray();
  }

  private static byte[] der(int tag, byte[]... parts) {
    byte[] inner = concat(parts);
    ByteArrayOutputStream outer = new ByteArrayOutputStream();
    outer.write(tag);
    int length = inner.length;
    if (length > 0xff) {
      outer.write(0x82);
      outer.write(length >> 8);
    } else if (length > 0x7f) {
      outer.write(0x81);
    }
    outer.write(length & 0xff);
    outer.writeBytes(inner);
    return outer.toByteArray();
  }
}
