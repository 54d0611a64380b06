package io.mailraft.policy.hook;

import io.mailraft.config.value.DomainPattern;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.LoginResult;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.auth.AuthHook;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.Transport;
import java.io.IOException;
import java.util.List;

/**
 * Application with the interface of ZoneMTA's plugin http-auth.
 *
 * @param hook client of the application
 */
record ZoneMtaLogin(AuthHook hook) implements AuthenticationHook, AutoCloseable {
  @Override
  public LoginResult authenticate(Client client, String user, String password) throws IOException {
    Transport transport =
        client.protocol().equals(Transport.HTTP.name()) ? Transport.HTTP : Transport.SMTP;
    return switch (hook.authenticate(new Password(user, password), transport).join()) {
      case AuthResult.Accepted(var account) ->
          new LoginResult.Accepted(
              account.name(),
              account.limits().domains().stream().map(DomainPattern::toString).toList(),
              List.copyOf(account.limits().zones()));
      case AuthResult.Denied _, AuthResult.Refused _, AuthResult.Throttled _ -> LoginResult.REFUSED;
      case AuthResult.Unavailable _ ->
          throw new IOException("no valid answer; the line before has the reason");
    };
  }

  @Override
  public void close() {
    hook.close();
  }
}
