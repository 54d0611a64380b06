package io.mailraft.delivery.smtp;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.delivery.tls.CertificateCheck;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.mail.smtp.SmtpReply;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * Cache of STARTTLS results by host. It decides whether mail may be sent in clear text.
 * Thread-safe.
 */
public final class TlsHistory {
  private static final Duration FAILURE_KEPT = Duration.ofSeconds(60);
  private static final Duration SUPPORT_KEPT = Duration.ofHours(1);
  private static final int HOSTS_MAX = 10_000;

  /** Limit of the failures by their approximate heap use; about 10,000 usual ones. */
  private static final int FAILURES_BYTES_MAX = 8 << 20;

  private static final int FAILURE_BYTES = 600;

  /**
   * A host, and how its certificate was checked. Anybody can give an address a name, which the host
   * may refuse in SNI, so a failure concerns only this name.
   */
  private record Attempted(InetSocketAddress host, String name, CertificateCheck check)
      implements Comparable<Attempted> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Attempted other) {
      return name.compareTo(other.name);
    }
  }

  private final Cache<Attempted, SmtpReply> failures =
      Caffeine.newBuilder()
          .maximumWeight(FAILURES_BYTES_MAX)
          .weigher((Attempted key, SmtpReply reason) ->
              FAILURE_BYTES + key.check().recordBytes() + reason.heapBytes())
          .expireAfterWrite(FAILURE_KEPT)
          .build();
  private final Cache<InetSocketAddress, Boolean> supporting = cache();
  private final Cache<InetSocketAddress, Boolean> requiring = cache();

  private final Cache<InetSocketAddress, Boolean> needingJdk = cache();

  private static Cache<InetSocketAddress, Boolean> cache() {
    return Caffeine.newBuilder().maximumSize(HOSTS_MAX).expireAfterWrite(SUPPORT_KEPT).build();
  }

  /**
   * Returns why TLS failed with the host in the last minute, under the same name and check; empty
   * if it did not.
   */
  public Optional<SmtpReply> failure(InetSocketAddress host, String name, CertificateCheck check) {
    return Optional.ofNullable(failures.getIfPresent(new Attempted(host, name, check)));
  }

  void onFailure(InetSocketAddress host, String name, CertificateCheck check, SmtpReply reason) {
    failures.put(new Attempted(host, name, check), reason);
  }

  void onSuccess(InetSocketAddress host, String name, CertificateCheck check) {
    supporting.put(host, true);
    failures.invalidate(new Attempted(host, name, check));
  }

  /** Forgets failures, but not which hosts support TLS. */
  public void forgetFailures() {
    failures.invalidateAll();
  }

  /** Returns the implementation of TLS that is tried first with a host. */
  TlsContexts.Implementation implementation(InetSocketAddress host) {
    return needingJdk.getIfPresent(host) == null
        ? TlsContexts.Implementation.BORING_SSL
        : TlsContexts.Implementation.JDK;
  }

  /** Records the implementation that has worked after the other one had failed. */
  void prefer(InetSocketAddress host, TlsContexts.Implementation implementation) {
    if (implementation == TlsContexts.Implementation.JDK) {
      needingJdk.put(host, true);
    } else {
      needingJdk.invalidate(host);
    }
  }

  /** Records that the host rejects mail in clear text. */
  public void onRequired(InetSocketAddress host) {
    requiring.put(host, true);
  }

  /** Returns whether the host rejects mail in clear text. */
  public boolean isRequired(InetSocketAddress host) {
    return requiring.getIfPresent(host) != null;
  }

  /**
   * Returns whether a connection without STARTTLS is a failure, because the host has supported TLS.
   */
  boolean isExpected(InetSocketAddress host) {
    return isRequired(host) || supporting.getIfPresent(host) != null;
  }
}
