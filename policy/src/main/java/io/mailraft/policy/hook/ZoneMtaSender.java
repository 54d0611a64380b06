package io.mailraft.policy.hook;

import io.mailraft.plugin.Client;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.SenderHook;
import java.io.IOException;

/**
 * Application with the interface of ZoneMTA's plugin http-config. Its answers can contain more than
 * a {@link Decision}: another sender, and DKIM keys.
 */
final class ZoneMtaSender implements SenderHook, AutoCloseable {
  private final MessageHook hook;

  ZoneMtaSender(MessageHook hook) {
    this.hook = hook;
  }

  /** Result of a call. */
  sealed interface Answer {
    /** The message is accepted. */
    record Accepted(HookDecision decision) implements Answer {}

    /** The message is refused. */
    record Refused(HookException refusal) implements Answer {}
  }

  /**
   * Calls the application.
   *
   * @throws IOException if the application is unavailable
   */
  Answer ask(Client client, String sender) throws IOException {
    String address = client.address().getHostAddress();
    try {
      return new Answer.Accepted(
          hook.call(
              new HookRequest(
                  sender,
                  address,
                  "[" + address + "]",
                  client.helo(),
                  client.protocol(),
                  client.account())));
    } catch (HookException e) {
      if (e.isUnavailable()) {
        throw new IOException("no valid answer; the line before has the reason", e);
      }
      return new Answer.Refused(e);
    }
  }

  /** Not called: {@link HookChain} uses the complete answer. */
  @Override
  public Decision sender(Client client, String sender) {
    throw new UnsupportedOperationException("use ask");
  }

  @Override
  public void close() {
    hook.close();
  }
}
