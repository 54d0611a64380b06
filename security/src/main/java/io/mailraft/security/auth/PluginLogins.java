package io.mailraft.security.auth;

import io.mailraft.security.account.Credentials;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;

/** Logins that hooks of the cluster document check. */
public interface PluginLogins {
  /** No such hooks. */
  PluginLogins NONE =
      new PluginLogins() {
        @Override
        public boolean isReady() {
          return true;
        }

        @Override
        public boolean exist() {
          return false;
        }

        @Override
        public boolean hasRunningHook() {
          return false;
        }

        @Override
        public boolean splitsTokens() {
          return false;
        }

        @Override
        public CompletableFuture<AuthResult> authenticate(
            Credentials credentials, InetAddress client, Transport transport) {
          return CompletableFuture.completedFuture(new AuthResult.Denied());
        }
      };

  /**
   * Returns whether the hooks have been loaded. Before, it is unknown whether they check logins.
   */
  boolean isReady();

  /**
   * Returns whether hooks check logins now. A plugin that has not started counts, because its
   * events are unknown.
   */
  boolean exist();

  /** Like {@link #exist}, but plugins that have not started do not count. */
  boolean hasRunningHook();

  /**
   * Returns whether a hook checks a token as {@link Credentials#asPassword a name and its
   * password}. Other hooks get the token as it is.
   */
  boolean splitsTokens();

  /** Checks a login of an account that this node does not know. The future never fails. */
  CompletableFuture<AuthResult> authenticate(
      Credentials credentials, InetAddress client, Transport transport);
}
