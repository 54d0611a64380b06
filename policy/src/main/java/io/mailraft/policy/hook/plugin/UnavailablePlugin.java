package io.mailraft.policy.hook.plugin;

import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.SenderHook;
import java.io.IOException;

/**
 * Replacement of a plugin that is not installed or cannot start. All of its calls fail, so that
 * mail does not pass without its decision.
 *
 * @param reason why the plugin is unavailable
 */
public record UnavailablePlugin(String reason) implements SenderHook, AttemptHook {
  /**
   * Replacement of the hook for logins that the plugin may have. Without it, the node would reject
   * correct passwords, or ignore them and treat their clients as ones without an account.
   */
  public record Logins(String reason) implements AuthenticationHook {
    @Override
    public LoginResult authenticate(Client client, String user, String password)
        throws IOException {
      throw new IOException(reason);
    }
  }

  @Override
  public Decision sender(Client client, String sender) throws IOException {
    throw new IOException(reason);
  }

  @Override
  public Decision attempt(DeliveryAttempt attempt) throws IOException {
    throw new IOException(reason);
  }
}
