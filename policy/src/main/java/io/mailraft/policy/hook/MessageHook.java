package io.mailraft.policy.hook;

import com.linecorp.armeria.common.QueryParams;
import io.mailraft.api.log.DkimChoice;
import io.mailraft.config.hook.HookConfig;
import io.mailraft.security.auth.HookClient;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client of an application with the interface of ZoneMTA's http-config ({@code access.config}).
 * Sends a form by POST for each message, and gets JSON. If the answer is invalid, the message is
 * refused with a temporary error, because it could otherwise be sent against the decision of the
 * application.
 */
public final class MessageHook implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MessageHook.class);

  private final String name;
  private final HookClient client;
  private final KeyStorage keys;

  /** Storage of the DKIM keys that answers contain. */
  public interface KeyStorage {

    /**
     * Stores private keys, and returns the choice with their ids instead.
     *
     * @throws IOException if a key is invalid; the message contains nothing of the key
     */
    DkimChoice store(DkimChoice choice) throws IOException;
  }

  /** Creates the client of {@code access.config}. */
  public MessageHook(HookConfig config, StoredSecrets secrets, KeyStorage keys) {
    this("access.config", config, secrets, keys);
  }

  /**
   * @param name key of the settings, for log lines
   */
  MessageHook(String name, HookConfig config, StoredSecrets secrets, KeyStorage keys) {
    this.name = name;
    this.client = new HookClient(name, config, secrets);
    this.keys = keys;
  }

  /**
   * Calls the hook and waits for the answer. Must not run on an event loop.
   *
   * @throws HookException if the message is refused, or the hook is unavailable
   */
  public HookDecision call(HookRequest message) throws HookException {
    QueryParams form =
        QueryParams.builder()
            .add("from", message.from())
            .add("origin", message.origin())
            .add("originhost", message.originhost())
            .add("transhost", message.transhost())
            .add("transtype", message.transtype())
            .add("user", message.user())
            .build();
    HttpRequest request =
        HttpRequest.newBuilder(client.url())
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString(form.toQueryString()))
            .build();
    HookClient.Answer answer;
    try {
      answer = client.call(request).join();
    } catch (CompletionException e) {
      LOG.warn("{} call failed: {}", name, String.valueOf(e.getCause()));
      throw HookException.unavailable();
    }
    if (!answer.isSuccess()) {
      LOG.warn("{} returned an error status={}", name, answer.status());
      throw HookException.unavailable();
    }
    if (answer.body().length == 0 && answer.mayBeCutOff()) {
      LOG.warn(
          "{} returned an empty answer that may have broken off; send Content-Length: 0, status 204"
              + " or an empty JSON object status={}",
          name,
          answer.status());
      throw HookException.unavailable();
    }
    try {
      HookDecision decision = HookDecisionReader.read(answer.body());
      return decision.dkim().isPresent()
          ? decision.withDkim(keys.store(decision.dkim().get()))
          : decision;
    } catch (IOException e) {
      // The answer itself can contain a private key, so it is not logged.
      LOG.warn("{} returned an invalid answer: {}", name, e.getMessage());
      throw HookException.unavailable();
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
