package io.mailraft.policy.access;

import io.mailraft.policy.hook.MessageHook;
import io.mailraft.security.account.ReservedDomains;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.TlsIdentity;
import java.util.Optional;

/**
 * Authenticator, certificate and message hook of a listener.
 *
 * @param authenticator checks credentials; empty if there are no accounts
 * @param identity certificate of the listener; empty without TLS
 * @param hook decides about each message; empty without {@code access.config}
 */
public record ListenerSecurity(
    Optional<Authenticator> authenticator,
    Optional<TlsIdentity> identity,
    Optional<MessageHook> hook) {
  /** A listener without authentication, TLS and hook. */
  public static final ListenerSecurity NONE =
      new ListenerSecurity(Optional.empty(), Optional.empty(), Optional.empty());

  /** Returns the domains that accounts have; empty before the accounts have been read. */
  public Optional<ReservedDomains> reservedDomains() {
    return authenticator.isPresent()
        ? authenticator.get().reservedDomains()
        : Optional.of(ReservedDomains.NONE);
  }
}
