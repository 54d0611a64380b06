package io.mailraft.config.zone;

import io.mailraft.config.value.TlsLevel;
import java.net.URI;
import java.util.Optional;

/**
 * Protection of a zone's connections. All settings except {@code tls} are for a zone with a fixed
 * next hop.
 *
 * @param tls level of TLS; empty for the default
 * @param implicitTls whether TLS begins with the connection (RFC 8314), without STARTTLS
 * @param certificateName name in the certificate, if it is not the name of the host
 * @param certificateSha256 fingerprint of the only accepted certificate, in lower-case hex
 * @param login login at the host; empty if it needs none
 * @param clientCertificateSecret name of the secret with a private key and its certificates, as PEM
 */
public record ZoneSecurity(
    Optional<TlsLevel> tls,
    boolean implicitTls,
    Optional<String> certificateName,
    Optional<String> certificateSha256,
    Optional<Login> login,
    Optional<String> clientCertificateSecret) {

  /** The default level of TLS, and no login. */
  public static final ZoneSecurity DEFAULT =
      new ZoneSecurity(
          Optional.empty(),
          false,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  /**
   * Login with SMTP AUTH (RFC 4954), or at a proxy.
   *
   * @param secret name of the secret that contains the password, or the client secret of OAuth 2.0;
   *     empty for a public client (RFC 6749 2.1)
   * @param oauth2 source of access tokens, which replace the password
   */
  public record Login(String user, String secret, Optional<OAuth2> oauth2) {
    /** Creates a login with a password. */
    public Login(String user, String secret) {
      this(user, secret, Optional.empty());
    }
  }

  /**
   * Client of an authorization server (RFC 6749).
   *
   * @param refreshTokenSecret name of the secret with a refresh token (section 6); empty for the
   *     grant of client credentials (section 4.4)
   */
  public record OAuth2(
      URI tokenUrl, String clientId, Optional<String> scope, Optional<String> refreshTokenSecret) {}

  /**
   * Returns the level for a fixed next hop. Without {@code tls}, a password is sent only to a
   * verified host, and a connection with implicit TLS or a client certificate never becomes clear
   * text.
   */
  public TlsLevel nextHopTls() {
    if (tls.isPresent()) {
      return tls.get();
    }
    if (login.isPresent() || certificateName.isPresent()) {
      return TlsLevel.VERIFY;
    }
    return implicitTls || clientCertificateSecret.isPresent()
        ? TlsLevel.REQUIRE
        : TlsLevel.OPPORTUNISTIC;
  }
}
