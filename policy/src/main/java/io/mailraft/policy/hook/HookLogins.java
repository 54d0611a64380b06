package io.mailraft.policy.hook;

import io.mailraft.plugin.Client;
import io.mailraft.plugin.LoginResult;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.PluginLogins;
import io.mailraft.security.auth.Transport;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logins that hooks check.
 *
 * @param hooks returns the current hooks, which the caller closes
 * @param loaded returns whether the current hooks are those of a cluster document
 */
public record HookLogins(Supplier<HookChain> hooks, BooleanSupplier loaded)
    implements PluginLogins {
  private static final Logger LOG = LoggerFactory.getLogger(HookLogins.class);

  @Override
  public boolean isReady() {
    return loaded.getAsBoolean();
  }

  @Override
  public boolean exist() {
    try (HookChain chain = hooks.get()) {
      return chain.hasAuthenticationHooks();
    }
  }

  @Override
  public boolean hasRunningHook() {
    try (HookChain chain = hooks.get()) {
      return chain.hasRunningAuthenticationHook();
    }
  }

  @Override
  public boolean splitsTokens() {
    try (HookChain chain = hooks.get()) {
      return chain.splitsTokens();
    }
  }

  @Override
  public CompletableFuture<AuthResult> authenticate(
      Credentials credentials, InetAddress client, Transport transport) {
    CompletableFuture<AuthResult> result = new CompletableFuture<>();
    // Callers can be event loops. Each waiting login belongs to a session or request.
    Thread.ofVirtual()
        .name("login-hooks")
        .start(() -> {
          try (HookChain chain = hooks.get()) {
            result.complete(ask(chain, credentials, client, transport));
          } catch (RuntimeException e) {
            result.completeExceptionally(e); // The authenticator logs it.
          }
        });
    return result;
  }

  private static AuthResult ask(
      HookChain chain, Credentials credentials, InetAddress address, Transport transport) {
    Client client =
        new Client(transport.name(), address, transport.name(), "", "", Optional.empty());
    try {
      return switch (chain.authenticate(client, credentials)) {
        case LoginResult.Accepted(String account, List<String> domains, List<String> zones) ->
            Credentials.isName(account)
                ? new AuthResult.Accepted(
                    Account.ofHook(account, AccountLimits.ofHook(domains, zones)))
                : new AuthResult.Unavailable();
        case LoginResult.Refused _, LoginResult.Unknown _ -> new AuthResult.Denied();
      };
    } catch (HookException e) {
      return new AuthResult.Unavailable();
    } catch (IllegalArgumentException e) {
      LOG.warn("a hook returned invalid limits, logins get 454 or 503: {}", e.getMessage());
      return new AuthResult.Unavailable();
    }
  }
}
