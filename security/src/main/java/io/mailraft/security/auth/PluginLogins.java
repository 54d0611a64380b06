package io.mailraft.security.auth;

import io.mailraft.security.account.Credentials.Password;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;

/** Logins that hooks of the cluster document check. */
public interface PluginLogins {
  /** No such hooks. */
  PluginLogins NONE =
      new PluginLogins() {
        @Override
        public boolean exist() {
          return false;
        }

        @Override
        public CompletableFuture<AuthResult> authenticate(
            Password credentials, InetAddress client, Transport transport) {
          return CompletableFuture.completedFuture(new AuthResult.Denied());
        }
      };

  /** Returns whether hooks check logins now. */
  boolean exist();

  /** Checks a login of an account that this node does not know. The future never fails. */
  CompletableFuture<AuthResult> authenticate(
      Password credentials, InetAddress client, Transport transport);
}
