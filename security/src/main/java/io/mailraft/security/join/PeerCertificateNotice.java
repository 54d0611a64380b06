package io.mailraft.security.join;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Notice about a certificate for connections between nodes that must be replaced. */
final class PeerCertificateNotice {
  private static final Duration NOTICE = Duration.ofDays(30);

  private PeerCertificateNotice() {}

  /** Returns the notice; empty if the certificate is valid for long enough. */
  static Optional<String> of(Instant expires, Instant now) {
    if (now.plus(NOTICE).isBefore(expires)) {
      return Optional.empty();
    }
    return Optional.of(
        now.isBefore(expires)
            ? "the certificate for connections to other nodes expires at "
                + expires
                + "; replace it before"
            : "the certificate for connections to other nodes expired at "
                + expires
                + ", so that new connections fail; replace it");
  }
}
