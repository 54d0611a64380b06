package io.mailraft.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.node.rig.TestNode;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;

/** Calls of the send API by the customers of a provider. */
final class Customers {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final TestNode node;

  Customers(TestNode node) {
    this.node = node;
  }

  /**
   * Sends a request as an account.
   *
   * @param body JSON with single quotes
   */
  HttpResponse<String> http(String account, String method, String path, String body) {
    return node.http().as(account).send(method, path, body.replace('\'', '"'));
  }

  /** Returns the body of a response that must be a success. */
  static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  JsonNode get(String account, String path) {
    return json(http(account, "GET", path, ""));
  }

  /**
   * Sends a message from the domain {@code ACCOUNT.example}, and returns its id.
   *
   * @param more further fields, each after a comma
   */
  String send(String account, String recipient, String more) {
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
  JsonNode delivery(String account, String id) {
    return get(account, "/v1/messages/" + id).at("/deliveries/0");
  }
}
