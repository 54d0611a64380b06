package io.mailraft.delivery.smtp;

import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.route.HostAddressResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.tls.ClientCertificate;
import io.mailraft.delivery.tls.TlsPolicy;
import io.mailraft.delivery.tls.TlsPolicyResolver;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.task.Failures;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** TLS policy of a host, and the login if it needs one. */
sealed interface HostSecurity {

  /** Mail may be sent to the host in this way. */
  record Usable(
      TlsPolicy policy, Optional<SmtpLogin> login, Optional<ClientCertificate> certificate)
      implements HostSecurity {
    Usable(TlsPolicy policy, Optional<SmtpLogin> login) {
      this(policy, login, Optional.empty());
    }
  }

  /** Mail must not be sent to the host now. */
  record Unusable(SmtpReply reply) implements HostSecurity {}

  /** Finds the security of the hosts of one site. */
  final class Resolver {
    private static final Logger LOG = LoggerFactory.getLogger(Resolver.class);

    private final TlsPolicyResolver policies;
    private final SecretReader secrets;
    private final Route.ToSite site;
    private final TlsLevel tls;

    /**
     * @param tls level of TLS that the operator has configured
     */
    Resolver(TlsPolicyResolver policies, SecretReader secrets, Route.ToSite site, TlsLevel tls) {
      this.policies = policies;
      this.secrets = secrets;
      this.site = site;
      this.tls = tls;
    }

    /** Finds the security of a host with known addresses. Never completes exceptionally. */
    CompletableFuture<HostSecurity> find(
        Route.Host host, HostAddressResolver.Result.Usable addresses) {
      return (site.fixed()
              ? ofNextHop(host).thenCompose(this::withCertificate)
              : ofMx(host, addresses))
          .exceptionally(e -> {
            LOG.error("lookup of the TLS policy failed host={}", host.name(), e);
            return new Unusable(
                SmtpReply.of(
                    451, "4.3.0", "Cannot determine the TLS policy for host " + host.name()));
          });
    }

    private CompletableFuture<HostSecurity> ofMx(
        Route.Host host, HostAddressResolver.Result.Usable addresses) {
      return policies
          .find(
              tls,
              site.tls(),
              host.name(),
              site.port(),
              addresses.canonical(),
              addresses.authenticated())
          .thenApply(found ->
              switch (found) {
                case TlsPolicyResolver.Result.Usable(TlsPolicy policy) ->
                    new Usable(policy, Optional.empty());
                case TlsPolicyResolver.Result.Unusable(SmtpReply reply) -> new Unusable(reply);
              });
    }

    private CompletableFuture<HostSecurity> withToken(TlsPolicy policy, ZoneSecurity.Login login) {
      return secrets
          .accessToken(login)
          .handle((token, failure) ->
              failure == null
                  ? new Usable(
                      policy,
                      Optional.of(
                          new SmtpLogin(
                              login.user(), token, true, () -> secrets.onTokenRefused(login))))
                  : new Unusable(
                      SmtpReply.of(
                          451,
                          "4.7.8",
                          "No access token for the login at %s: %s"
                              .formatted(site.siteName(), Failures.unwrap(failure).getMessage()))));
    }

    private CompletableFuture<Optional<String>> read(String secret) {
      return secrets
          .read(secret)
          .exceptionally(e -> {
            LOG.error("cannot read secret name={}", secret, e);
            return Optional.empty();
          });
    }

    private CompletableFuture<HostSecurity> withCertificate(HostSecurity found) {
      Optional<String> secret = site.security().clientCertificateSecret();
      if (secret.isEmpty() || !(found instanceof Usable usable)) {
        return CompletableFuture.completedFuture(found);
      }
      return read(secret.get())
          .thenApply(pem -> {
            try {
              ClientCertificate certificate =
                  ClientCertificate.parse(
                      pem.orElseThrow(() -> new IllegalArgumentException("it is missing")));
              // The wall clock, because certificates have dates.
              certificate.checkValidity(Instant.now());
              return new Usable(usable.policy(), usable.login(), Optional.of(certificate));
            } catch (IllegalArgumentException e) {
              return new Unusable(
                  SmtpReply.of(
                      451,
                      "4.3.5",
                      "Cannot use the client certificate in secret %s: %s"
                          .formatted(secret.get(), e.getMessage())));
            }
          });
    }

    private CompletableFuture<HostSecurity> ofNextHop(Route.Host host) {
      TlsPolicy policy = TlsPolicyResolver.ofRelay(tls, site.security(), host.name());
      Optional<ZoneSecurity.Login> login = site.security().login();
      if (login.isEmpty()) {
        return CompletableFuture.completedFuture(new Usable(policy, Optional.empty()));
      }
      String user = login.get().user();
      String secret = login.get().secret();
      if (login.get().oauth2().isPresent()) {
        return withToken(policy, login.get());
      }
      return read(secret)
          .thenApply(password ->
              password.isPresent()
                  ? new Usable(
                      policy, Optional.of(new SmtpLogin(user, password.get(), false, () -> {})))
                  : new Unusable(
                      SmtpReply.of(
                          451,
                          "4.3.5",
                          "Secret %s for the login at %s is missing or cannot be read"
                              .formatted(secret, site.key()))));
    }
  }
}
