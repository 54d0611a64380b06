package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Splitter;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** Calls of the operator and the customers of a provider. */
record Provider(TestNode node) {
  static final String DOCUMENT =
      """
      untrustedAccounts: true
      selfService: { maxDomains: 3, allowedNetworks: [127.0.0.0/8] }
      reports: { domain: bounces.provider.example, postmaster: postmaster@provider.example }
      """;

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern SIGNER = Pattern.compile("(?m)^\\td=([^;]+);");

  /** Returns the body of a successful response. */
  static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
    try {
      return JSON.readTree(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<String> signers(Received message) {
    return SIGNER.matcher(Inbox.text(message)).results().map(found -> found.group(1)).toList();
  }

  /** Creates an account, and returns a client with a key that manages it. */
  HttpCaller customer(AccountInfo.Builder account) throws AdminException {
    node.setAccount(account);
    return node.http().withKey(key(account.getName(), account.getRoles(0)).getSecret());
  }

  AddKeyResponse key(String account, Role... roles) throws AdminException {
    return node.admin()
        .call(
            AccountsGrpc.getAddKeyMethod(),
            AddKeyRequest.newBuilder().setAccount(account).addAllRoles(List.of(roles)).build(),
            TIMEOUT);
  }

  static JsonNode claim(HttpCaller customer, String domain) {
    return json(customer.post("/v1/domains", "{'name': '" + domain + "'}"));
  }

  /** Publishes the missing records of a domain that have one of some purposes. */
  void publish(JsonNode domain, String... purposes) {
    for (JsonNode record : domain.get("records")) {
      if (record.get("status").asText().equals("missing")
          && List.of(purposes).contains(record.get("purpose").asText())) {
        String name = record.get("name").asText();
        String value = record.get("value").asText();
        var _ =
            record.has("priority")
                ? node.dns().mx(name, 10, value)
                : node.dns().txt(name, Splitter.fixedLength(255).splitToList(value));
      }
    }
  }

  /** Verifies a domain, and returns its state. */
  static String verify(HttpCaller customer, String domain) {
    return json(customer.post("/v1/domains/" + domain + "/verify", "")).get("state").asText();
  }

  /** Claims a domain, publishes the proof, and returns the state. */
  String prove(HttpCaller customer, String domain) {
    publish(claim(customer, domain), "DKIM");
    return verify(customer, domain);
  }

  /**
   * @param more further JSON fields, each after a comma
   */
  static HttpResponse<String> send(HttpCaller client, String domain, String more) {
    return client.post(
        "/v1/messages",
        "{'from': 'a@" + domain + "', 'to': 'ada@example.net', 'text': 'secret text'" + more + "}");
  }

  Received deliver(HttpCaller client, String domain) throws InterruptedException, TimeoutException {
    return node.inbox().awaitWith(json(send(client, domain, "")).get("id").asText());
  }
}
