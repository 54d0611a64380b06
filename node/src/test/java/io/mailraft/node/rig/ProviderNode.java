package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.testkit.SinkScript;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Node of a provider with several customers, and a receiver for all their mail. */
public final class ProviderNode implements AutoCloseable {
  private static final String PASSWORD = "correct horse";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final List<SmtpSink.Received> received = new CopyOnWriteArrayList<>();
  private final SmtpSink sink;
  private final RelayNode node;

  /**
   * @param settings settings with the zones, in which SINK stands for the keys of a zone that lead
   *     to the receiver
   */
  public ProviderNode(Path directory, SinkScript script, String settings) throws Exception {
    sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
    node =
        new RelayNode(
            directory,
            "auth: { required: true }, allow: [127.0.0.1]",
            "auth: { required: false }",
            settings.replace("SINK", "host: 127.0.0.1, port: " + sink.port()));
  }

  public RelayNode node() {
    return node;
  }

  /** Creates or changes an account. */
  public void set(AccountInfo.Builder account) throws Exception {
    var _ =
        node.admin()
            .call(
                AccountsGrpc.getSetAccountMethod(),
                SetAccountRequest.newBuilder().setAccount(account).setPassword(PASSWORD).build(),
                RelayNode.TIMEOUT);
  }

  /** Returns the value of Authorization for an account. */
  public static String login(String account) {
    return "Basic "
        + Base64.getEncoder().encodeToString((account + ':' + PASSWORD).getBytes(UTF_8));
  }

  /**
   * Sends a request as an account.
   *
   * @param body JSON with single quotes
   */
  public HttpResponse<String> http(String account, String method, String path, String body) {
    return node.http(method, path, body.replace('\'', '"'), "Authorization", login(account));
  }

  /** Returns the body of a response that must be a success. */
  public static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  public JsonNode get(String account, String path) {
    return json(http(account, "GET", path, ""));
  }

  /**
   * Sends a message from the domain {@code ACCOUNT.example}, and returns its id.
   *
   * @param more further fields, each after a comma
   */
  public String send(String account, String recipient, String more) {
    return json(http(
            account,
            "POST",
            "/v1/messages",
            "{'from': 'app@%s.example', 'to': '%s', 'text': 'Hello'%s}"
                .formatted(account, recipient, more)))
        .get("id")
        .asText();
  }

  /** Returns the first delivery of a message. */
  public JsonNode delivery(String account, String id) {
    return get(account, "/v1/messages/" + id).at("/deliveries/0");
  }

  /** Returns the messages that the receiver has accepted, in order. */
  public List<SmtpSink.Received> received() {
    return List.copyOf(received);
  }

  /** Waits for the message to a recipient, and returns its index in {@link #received}. */
  public int awaitArrival(String recipient) throws Exception {
    Await.until(RelayNode.TIMEOUT, "a message to " + recipient, () -> indexOf(recipient) >= 0);
    return indexOf(recipient);
  }

  private int indexOf(String recipient) {
    return received.stream()
        .map(message -> message.recipients().contains(recipient))
        .toList()
        .indexOf(true);
  }

  @Override
  public void close() throws IOException {
    node.close();
    sink.close();
  }
}
