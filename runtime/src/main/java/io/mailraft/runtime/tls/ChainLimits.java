package io.mailraft.runtime.tls;

import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.DSAPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * Trust manager that refuses certificates of a host whose check would be expensive. The search for
 * a path and the tree of policies (RFC 5280 6.1) grow exponentially with a chain. Nothing can
 * interrupt the check, and for SMTP it runs on an event loop.
 */
public final class ChainLimits extends ServerTrustManager {
  /**
   * By default, BoringSSL shows a trust manager only the first 10 certificates. There can be
   * thousands more, and the session keeps objects for each of them.
   */
  private static final int SENT_MAX = 9;

  /** The same for SMTP, where some hosts send needless certificates. See {@link TlsContexts}. */
  public static final int SMTP_SENT_MAX = 32;

  private static final int CHECKED_MAX = 10;
  private static final int SAME_SUBJECT_MAX = 2;
  private static final int EXPONENT_BITS_MAX = 33;
  private static final int POLICIES_MAX = 100;
  private static final int POLICY_TREE_MAX = 10_000;

  /** Limit of the bytes of name constraints times those of the chain, whose names they check. */
  private static final long CONSTRAINT_COST_MAX = 64 << 20;

  private static final String POLICIES = "2.5.29.32";
  private static final String POLICY_MAPPINGS = "2.5.29.33";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final int LONG_FORM = 0x80;
  private static final byte VERSION_TAG = (byte) 0xa0;

  /** Serial number, algorithm, issuer, validity and subject. */
  private static final int FIELDS_BEFORE_KEY = 5;

  private final X509ExtendedTrustManager manager;
  private final int sentMax;

  /** Creates a trust manager for the hosts that these authorities sign. */
  public ChainLimits(TrustManagerFactory authorities) {
    this(authorities, SENT_MAX);
  }

  public ChainLimits(TrustManagerFactory authorities, int sentMax) {
    this.manager = manager(authorities);
    this.sentMax = sentMax;
  }

  /** Returns a context of the JDK for clients that trust these authorities, within the limits. */
  public static SSLContext context(TrustManagerFactory authorities) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new ChainLimits(authorities)}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("no TLS", e);
    }
  }

  /** Returns the trust manager of a factory, without limits. */
  public static X509ExtendedTrustManager manager(TrustManagerFactory factory) {
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager extended) {
        return extended;
      }
    }
    throw new IllegalStateException("the JDK has no trust manager for certificate chains");
  }

  /** Checks the limit that applies even if nobody checks the certificates. */
  public static void checkLength(X509Certificate[] sent, int sentMax) throws CertificateException {
    if (sent.length > sentMax) {
      throw new CertificateException("the host sent more than " + sentMax + " certificates");
    }
  }

  /**
   * Returns the first different certificates of a chain.
   *
   * @throws CertificateException if they exceed a limit
   */
  public static X509Certificate[] limited(X509Certificate[] sent) throws CertificateException {
    X509Certificate[] chain =
        Arrays.stream(sent).distinct().limit(CHECKED_MAX).toArray(X509Certificate[]::new);
    Map<X500Principal, Integer> subjects = new HashMap<>();
    long policyTree = 1;
    long bytes = 0;
    long constraintBytes = 0;
    for (X509Certificate certificate : chain) {
      if (subjects.merge(certificate.getSubjectX500Principal(), 1, Integer::sum)
          > SAME_SUBJECT_MAX) {
        throw new CertificateException(
            "the host sent more than " + SAME_SUBJECT_MAX + " certificates for one subject");
      }
      if (isExpensive(certificate.getPublicKey())) {
        throw new CertificateException("a certificate has a DSA key or a huge RSA exponent");
      }
      int policies = entries(certificate, POLICIES) + entries(certificate, POLICY_MAPPINGS);
      policyTree *= 1 + policies;
      if (policies > POLICIES_MAX || policyTree > POLICY_TREE_MAX) {
        throw new CertificateException("the certificates have too many policies");
      }
      bytes += certificate.getEncoded().length;
      byte[] constraints = certificate.getExtensionValue(NAME_CONSTRAINTS);
      constraintBytes += constraints == null ? 0 : constraints.length;
    }
    if (constraintBytes * bytes > CONSTRAINT_COST_MAX) {
      throw new CertificateException("the certificates have too many name constraints");
    }
    return chain;
  }

  /** Returns whether the check of a signature with a key can take long. */
  public static boolean isExpensive(PublicKey key) {
    return key instanceof DSAPublicKey
        || (key instanceof RSAPublicKey rsa
            && rsa.getPublicExponent().bitLength() > EXPONENT_BITS_MAX);
  }

  /**
   * Returns the SubjectPublicKeyInfo of a certificate (RFC 5280 4.1). The JDK refuses to parse some
   * certificates, for example without an issuer, of which DANE needs only the key.
   */
  public static byte[] publicKeyInfo(byte[] certificate) throws CertificateException {
    ByteBuffer fields = content(content(ByteBuffer.wrap(certificate)));
    boolean hasVersion = fields.hasRemaining() && fields.get(0) == VERSION_TAG;
    for (int i = hasVersion ? -1 : 0; i < FIELDS_BEFORE_KEY; i++) {
      var _ = content(fields);
    }
    int start = fields.position();
    var _ = content(fields);
    byte[] key = new byte[fields.position() - start];
    fields.get(start, key);
    return key;
  }

  /** Returns the number of entries of an extension that is a sequence. */
  private static int entries(X509Certificate certificate, String extension)
      throws CertificateException {
    byte[] octetString = certificate.getExtensionValue(extension);
    if (octetString == null) {
      return 0;
    }
    ByteBuffer sequence = content(content(ByteBuffer.wrap(octetString)));
    int count = 0;
    while (sequence.hasRemaining()) {
      var _ = content(sequence);
      count++;
    }
    return count;
  }

  /** Reads a DER value of less than 64 KiB, and returns its content. */
  private static ByteBuffer content(ByteBuffer der) throws CertificateException {
    int length = -1;
    if (der.remaining() >= 2) {
      length = Byte.toUnsignedInt(der.position(der.position() + 1).get());
    }
    if (length == LONG_FORM + 1 && der.hasRemaining()) {
      length = Byte.toUnsignedInt(der.get());
    } else if (length == LONG_FORM + 2 && der.remaining() >= 2) {
      length = der.getChar();
    } else if (length >= LONG_FORM) {
      length = -1;
    }
    if (length < 0 || length > der.remaining()) {
      throw new CertificateException("a certificate has an invalid encoding");
    }
    ByteBuffer content = der.slice(der.position(), length);
    der.position(der.position() + length);
    return content;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkLength(chain, sentMax);
    manager.checkServerTrusted(limited(chain), authType, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkLength(chain, sentMax);
    manager.checkServerTrusted(limited(chain), authType, socket);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return manager.getAcceptedIssuers();
  }
}
