package io.mailraft.config.node;

import java.util.Optional;

/**
 * Authentication settings of a listener.
 *
 * @param required whether clients must authenticate before they submit mail; by default true beyond
 *     loopback if a users file is set
 * @param requiredWithHook whether clients must authenticate while a hook checks logins; true beyond
 *     loopback if {@code required} is not set
 * @param allowPlaintext whether passwords are accepted without TLS; by default on loopback only
 * @param anyDomain whether clients without an account can use sender domains that are reserved for
 *     accounts; if empty, they can unless the cluster has {@code untrustedAccounts}
 */
public record ListenerAuth(
    boolean required,
    boolean requiredWithHook,
    boolean allowPlaintext,
    Optional<Boolean> anyDomain) {
  /** Authentication is optional and allowed without TLS. */
  public static final ListenerAuth OPTIONAL = new ListenerAuth(false, true);

  /**
   * Creates settings that have the default for the sender domains of clients without an account.
   */
  public ListenerAuth(boolean required, boolean allowPlaintext) {
    this(required, false, allowPlaintext, Optional.empty());
  }
}
