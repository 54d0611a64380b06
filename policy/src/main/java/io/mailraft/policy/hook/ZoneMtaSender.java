package io.mailraft.policy.hook;

import com.linecorp.armeria.common.QueryParams;
import io.mailraft.plugin.Client;
import io.mailraft.policy.http.HookClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.http.HttpRequest;

/**
 * Application with the interface of ZoneMTA's plugin http-config. It gets a form by POST for each
 * message, and answers with JSON. The answer can contain more than the decision of other hooks:
 * another sender, and DKIM keys.
 */
final class ZoneMtaSender implements AutoCloseable {
  private final HookClient client;
  private final DkimKeyStorage keys;

  ZoneMtaSender(HookClient client, DkimKeyStorage keys) {
    this.client = client;
    this.keys = keys;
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
   * @param clientHost DNS name of the client, or its address in brackets
   * @param sender reverse path without brackets; empty for the null sender
   * @throws IOException if the application is unavailable, or its answer is invalid; the message
   *     does not quote the answer, which can contain a private key
   */
  Answer ask(Client by, String clientHost, String sender) throws IOException {
    // Without the scope id of an IPv6 address.
    InetAddress origin = InetAddress.getByAddress(by.address().getAddress());
    QueryParams form =
        QueryParams.builder()
            .add("from", sender)
            .add("origin", origin.getHostAddress())
            .add("originhost", clientHost)
            .add("transhost", by.helo())
            .add("transtype", by.protocol())
            .add("user", by.account())
            .build();
    HookClient.Answer answer =
        client.call(
            HttpRequest.newBuilder(client.url())
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(form.toQueryString())));
    if (!answer.isSuccess()) {
      throw new IOException("status " + answer.status() + "; expected 2xx");
    }
    if (answer.body().length == 0 && answer.mayBeCutOff()) {
      throw new IOException(
          "empty answer that may have broken off; send Content-Length: 0, status 204 or an empty"
              + " JSON object");
    }
    try {
      return new Answer.Accepted(HookDecisionReader.read(answer.body(), keys));
    } catch (HookException refusal) {
      return new Answer.Refused(refusal);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
