package io.mailraft.security.auth;

import io.mailraft.security.account.Reservations;
import java.util.Optional;

/**
 * Authenticator and certificate of a listener.
 *
 * @param authenticator checks credentials; empty if there are no accounts
 * @param identity certificate of the listener; empty without TLS
 */
public record ListenerSecurity(
    Optional<Authenticator> authenticator, Optional<TlsIdentity> identity) {
  /** A listener without authentication and TLS. */
  public static final ListenerSecurity NONE =
      new ListenerSecurity(Optional.empty(), Optional.empty());

  /** Returns the domains that accounts have; empty before the accounts have been read. */
  public Optional<Reservations> reservations() {
    return authenticator.isPresent()
        ? authenticator.get().reservations()
        : Optional.of(Reservations.NONE);
  }
}
