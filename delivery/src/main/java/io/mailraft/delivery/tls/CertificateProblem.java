package io.mailraft.delivery.tls;

import com.google.common.base.Throwables;
import com.google.re2j.Pattern;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** Texts for certificates that were rejected, for replies and the timeline. */
public final class CertificateProblem {
  /** Received alerts of RFC 8446 6.2, as BoringSSL and the JDK name them. */
  private static final Pattern CLIENT_ALERT =
      Pattern.compile("(?i)alert(_|: )(unknown_ca|bad_certificate|certificate_)");

  private CertificateProblem() {}

  /** Returns whether a TLS handshake failed because this node refused the certificate. */
  public static boolean isCause(Throwable thrown) {
    return Throwables.getCausalChain(thrown).stream()
        .anyMatch(CertificateException.class::isInstance);
  }

  /** Describes why a TLS handshake failed. */
  public static String describe(Throwable thrown) {
    Throwable cause = thrown;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    String text = Objects.toString(cause.getMessage(), cause.getClass().getSimpleName());
    return switch (cause) {
      case CertificateExpiredException e -> "the certificate has expired (" + text + ")";
      case CertificateNotYetValidException e -> "the certificate is not valid yet (" + text + ")";
      case CertPathBuilderException e -> "no known authority has signed the certificate";
      case ClosedChannelException _ -> "the host has closed the connection";
      case SSLException _ when CLIENT_ALERT.matcher(text).find() ->
          "the host wants a client certificate that it trusts (" + text + ")";
      default -> text;
    };
  }
}
