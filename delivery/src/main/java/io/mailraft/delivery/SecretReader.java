package io.mailraft.delivery;

import io.mailraft.config.zone.ZoneSecurity;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reader of the secrets that the cluster document refers to by name. No call blocks. */
@FunctionalInterface
public interface SecretReader {
  /** Reader without secrets. */
  SecretReader NONE = name -> CompletableFuture.completedFuture(Optional.empty());

  /** Returns a secret; empty if there is none with this name. */
  CompletableFuture<Optional<String>> read(String name);

  /**
   * Returns an access token for a login with OAuth 2.0. The result fails with an exception whose
   * message has the reason, and no secret.
   */
  default CompletableFuture<String> accessToken(ZoneSecurity.Login login) {
    return CompletableFuture.failedFuture(new IOException("this program cannot request tokens"));
  }

  /** Called if a host has refused a token, so that a later login gets a new one. */
  default void onTokenRefused(ZoneSecurity.Login login) {}

  /** Forgets failed requests for tokens. */
  default void forgetFailures() {}
}
