package io.mailraft.system.delivery;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Rules for accounts, their own statistics, and the rights to the content of mail, with one node.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HarmfulSendersTest {
  private static final String SETTINGS =
      """
      receivers: { slow.example: { rate: 1/hour } }
      deliveryLog: { enabled: true, hashAddresses: true }
      senders:
        automation:
          - { when: unknown_recipients, above: 10%, minimum: 10, do: suspend, for: 1h, except: [moved, watched] }
          - { when: unknown_recipients, above: 20%, minimum: 10, do: suspend, except: [moved] }
          - { when: unknown_recipients, above: 90%, minimum: 12, do: alert, except: [moved, careless] }
          - { when: bounces, above: 20%, minimum: 10, do: change_zone, zone: penalty, except: [careless] }
          - { when: bounces, above: 20%, minimum: 10, do: lower_priority, except: [careless] }
      """;

  private ClusterRun run;
  private NodeProcess node;
  private HttpCalls http;

  @BeforeAll
  void start() throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.RCPT && point.argument().startsWith("gone")
                ? SinkAction.reply("550 5.1.1 <" + point.argument() + ">: No such user")
                : SinkAction.PROCEED;
    run = ClusterRun.start("harmful senders", 1, script, options -> options);
    run.apply(
        "zones: { default: { host: 127.0.0.1, port: %1$d }, penalty: { host: 127.0.0.1, port: %1$d } }\n"
                .formatted(run.sinkPort())
            + SETTINGS);
    node = run.cluster.node("n1");
    http = new HttpCalls(node);
  }

  @AfterAll
  void stop() throws IOException {
    http.close();
    run.close();
  }

  private String mailraft(String... command) {
    return CommandResult.expect(0, node, command);
  }

  /** Creates an account, and returns its API key. */
  private String account(String name, Role role) throws AdminException {
    try (AdminClient client = node.adminClient()) {
      AccountInfo.Builder account = AccountInfo.newBuilder().setName(name).addRoles(role);
      client.call(
          AccountsGrpc.getSetAccountMethod(),
          SetAccountRequest.newBuilder().setAccount(account).build(),
          ClusterRun.TIMEOUT);
      return client
          .call(
              AccountsGrpc.getAddKeyMethod(),
              AddKeyRequest.newBuilder().setAccount(name).setName("test").addRoles(role).build(),
              ClusterRun.TIMEOUT)
          .getSecret();
    }
  }

  private HttpCalls.Answer send(String key, String local, int count, String domain)
      throws Exception {
    List<String> to =
        IntStream.range(0, count).mapToObj(n -> "'" + local + n + "@" + domain + "'").toList();
    String body =
        "{'from': 'shop@example.com', 'to': %s, 'subject': 'Secret', 'text': 'Grüße', 'dsn': {'notify': 'never'}}"
            .formatted(to)
            .replace('\'', '"');
    return http.send(
        "POST",
        "/v1/messages",
        BodyPublishers.ofString(body),
        "Authorization",
        "Bearer " + key,
        "Content-Type",
        HttpCalls.JSON);
  }

  private HttpCalls.Answer get(String key, String path) throws Exception {
    return http.send("GET", path, BodyPublishers.noBody(), "Authorization", "Bearer " + key);
  }

  private void awaitOutput(String text, String... command) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT, text, () -> CommandResult.of(node, command).text().contains(text));
  }

  @Test
  void an_account_with_a_bad_list_is_suspended_and_gets_a_new_chance() throws Exception {
    String careless = account("careless", Role.MANAGE);
    String careful = account("careful", Role.MANAGE);
    assertThat(send(careful, "user", 20, "example.net").status()).isEqualTo(202);
    send(careless, "user", 6, "example.net");
    send(careless, "gone", 4, "example.net");
    awaitOutput("4 of 10 deliveries (40.00 %) went to unknown recipients", "events");
    assertThat(send(careless, "user", 1, "example.net").body()).contains("suspended");
    assertThat(mailraft("status"))
        .contains("account careless: suspend")
        .doesNotContain("account careful");

    // Both rules apply, and the suspension without an end wins.
    awaitOutput("the limit is 10.00 %", "events");
    awaitOutput("the limit is 20.00 %", "events");
    assertThat(status().getSuspensionsList())
        .singleElement()
        .matches(suspension -> suspension.getUntilMillis() == 0);

    JsonObject own = get(careless, "/v1/statistics?by=receiver").object();
    assertThat(own.getAsJsonObject("total").getAsJsonObject("sum").get("accepted").getAsLong())
        .isEqualTo(10);
    assertThat(get(careless, "/v1/statistics.csv").body()).contains(",10,6,0,4,");
    assertThat(get(careless, "/v1/statistics?by=account").body()).doesNotContain("careful");
    assertThat(get(careless, "/v1/statistics?by=source").status()).isEqualTo(400);
    assertThat(mailraft("stats", "--by", "account"))
        .containsPattern("careless +10 +6 +0 +4 .* 40.00%");

    assertThat(mailraft("resume", "--account", "careless", "--reason", "list cleaned"))
        .contains("Account careless resumed");
    assertThat(mailraft("status")).doesNotContain("account careless: suspend");
    awaitOutput("list cleaned", "events");
    // The earlier bounces do not count again.
    assertThat(send(careless, "user", 2, "example.net").status()).isEqualTo(202);
    assertThat(send(careless, "gone", 10, "example.org").status()).isEqualTo(202);
    awaitOutput("10 of 12 deliveries", "status");

    awaitOutput("bounced", "log", "search", "gone1@example.net");
    assertThat(mailraft("log", "search", "gone1@example.net", "--output", "json"))
        .contains("No such user", "\"account\":\"careless\"")
        .doesNotContain("gone1", "shop@", "Secret");
  }

  @Test
  void an_alert_a_probation_and_a_suspension_end_separately() throws Exception {
    String key = account("watched", Role.MANAGE);
    send(key, "gone", 12, "example.com");
    List<String> all = List.of("alert", "change_zone", "lower_priority", "suspend");
    Await.until(
        ClusterRun.TIMEOUT, "all actions", () -> actions("watched").keySet().containsAll(all));
    Await.until(
        ClusterRun.TIMEOUT,
        "the suspension",
        () ->
            status().getSuspensionsList().stream()
                .anyMatch(one -> one.getName().equals("watched")));

    String metric = "mailraft_harmful_senders{action=\"alert\",when=\"unknown_recipients\"} ";
    assertThat(get(account("scraper", Role.READ), "/metrics").body()).contains(metric + "1");
    assertThat(mailraft("action", "dismiss", "--account", "watched", "--reason", "seen"))
        .contains("Dismissed: account watched: alert (unknown_recipients)");
    assertThat(actions("watched")).containsOnlyKeys("change_zone", "lower_priority", "suspend");
    String id = requireNonNull(actions("watched").get("lower_priority"));
    mailraft("action", "end", "--account", "watched", "--id", id, "--reason", "urgent mail");
    assertThat(actions("watched")).containsOnlyKeys("change_zone", "suspend");
    assertThat(send(key, "user", 1, "example.net").body()).contains("suspended");

    assertThat(mailraft("resume", "--account", "watched", "--reason", "paid"))
        .contains("Still in force: account watched: mail goes to zone penalty");
    String[] route = {"route", "--account", "watched", "--to", "ada@example.net"};
    assertThat(mailraft(route)).containsPattern("penalty +automatic action +bounces");

    mailraft("suspend", "--account", "watched", "--reason", "unpaid");
    mailraft("action", "end", "--account", "watched", "--reason", "new list");
    assertThat(actions("watched")).isEmpty();
    assertThat(send(key, "user", 1, "example.net").body()).contains("suspended");
    mailraft("resume", "--account", "watched", "--reason", "paid");
    assertThat(mailraft(route)).doesNotContain("penalty");
  }

  private StatusResponse status() {
    try (AdminClient client = node.adminClient()) {
      return client.call(
          ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), ClusterRun.TIMEOUT);
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the ids of the automatic actions of an account, by what they do. */
  private Map<String, String> actions(String account) {
    return status().getActionsList().stream()
        .filter(action -> action.getAccount().equals(account))
        .collect(Collectors.toMap(AutomaticAction::getAction, AutomaticAction::getId));
  }

  @Test
  void queued_and_new_mail_of_an_account_changes_its_zone_and_priority() throws Exception {
    String key = account("moved", Role.MANAGE);
    String queued = send(key, "user", 5, "slow.example").text("id");
    send(key, "gone", 10, "example.com");
    awaitOutput("prioritized", "message", "show", queued);
    awaitOutput("rerouted", "message", "show", queued);
    String later = send(key, "later", 1, "example.net").text("id");
    awaitOutput("delivered", "message", "show", later);
    assertThat(get(key, "/v1/messages/" + later + "/events").body())
        .contains("\"zone\":\"penalty\"", "\"priority\":\"low\"", "because of an automatic action");
    awaitOutput("limited to 1/hour", "queue");

    // A new account with the same name inherits nothing.
    mailraft("account", "remove", "moved");
    account("moved", Role.MANAGE);
    awaitOutput("its account was removed", "events");
  }

  @Test
  void i12_the_content_of_others_needs_the_role_operate_and_is_audited() throws Exception {
    String owner = account("owner", Role.MANAGE);
    String id = send(owner, "user", 5, "slow.example").text("id");
    assertThat(get(owner, "/fetch/" + id).body()).contains("Secret");
    String reader = account("reader", Role.READ);
    assertThat(get(reader, "/fetch/" + id).status()).isEqualTo(403);
    assertThat(get(owner, "/message/" + id).body()).contains("Subject: Secret");
    assertThat(get(reader, "/message/" + id).body()).contains("\"headers\":[]");
    assertThat(get(account("postmaster", Role.OPERATE), "/fetch/" + id).body()).contains("Secret");
    assertThat(mailraft("message", "show", id, "--content")).contains("Subject: Secret", "Grüße");
    Await.until(
        ClusterRun.TIMEOUT,
        "both reads are in the audit log",
        () ->
            CommandResult.of(node, "audit", id)
                    .text()
                    .lines()
                    .filter(line -> line.contains("read content"))
                    .count()
                == 2);
    assertThat(mailraft("audit", id)).contains("postmaster").doesNotContain("owner");
  }
}
