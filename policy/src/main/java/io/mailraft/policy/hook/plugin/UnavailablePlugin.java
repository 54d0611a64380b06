package io.mailraft.policy.hook.plugin;

import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.plugin.SenderHook;
import java.io.IOException;

/**
 * Replacement of a plugin that is not installed or cannot start. All of its calls fail, so that
 * mail does not pass without its decision.
 *
 * @param reason why the plugin is unavailable
 */
public record UnavailablePlugin(String reason) implements SenderHook, AttemptHook {
  @Override
  public Decision sender(Client client, String sender) throws IOException {
    throw new IOException(reason);
  }

  @Override
  public Decision attempt(DeliveryAttempt attempt) throws IOException {
    throw new IOException(reason);
  }
}
