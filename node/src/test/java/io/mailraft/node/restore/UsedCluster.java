package io.mailraft.node.restore;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.mailraft.api.admin.Role;
import io.mailraft.api.credentials.StoredRemoval;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.control.Namespace;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.testkit.WebhookReceiver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Gives a node some state of each kind, as its operator, its customers and the receivers would. */
final class UsedCluster {
  private static final String DOCUMENT =
      """
      zones:
        default: { $SINK, pool: [{ address: 127.0.0.7, name: out.example.com }] }
        probation: { $SINK, pool: [{ address: 127.0.0.8, name: probation.example.com }] }
        warm: { $SINK, recipientDomains: [warm.example], pool: [{ address: 127.0.0.9, name: warm.example.com, warmup: { target: 200 } }] }
        paused: { $SINK, recipientDomains: [paused.example], pool: [{ address: 127.0.0.6 }] }
      receivers:
        default: { automation: [{ when: spam_content, do: alert, for: 7d }] }
      senders:
        automation:
          - { when: unknown_recipients, above: 10%, minimum: 3, do: change_zone, zone: probation, for: 7d }
      selfService: { maxDomains: 10, allowedNetworks: [127.0.0.0/8] }
      suppression: { unknownRecipients: 90d }
      reports: { domain: bounces.example.com, postmaster: postmaster@example.com }
      unsubscribe: { url: "https://mail.example.com" }
      notifications: { default: [failure] }
      dkim: { provider: example.com }
      webhooks:
        endpoints:
          billing: { url: "$WEBHOOK", secret: billing, allowedNetworks: [127.0.0.0/8] }
      """;

  private final TestNode node;
  private final HttpCaller admin;
  private final List<String> waiting = new ArrayList<>();

  private UsedCluster(TestNode node) {
    this.node = node;
    this.admin = node.http().as("ann");
  }

  /**
   * Returns the ids of the messages that wait. The node must have a key file of shop.example.
   *
   * @param kinds namespaces by name
   */
  static List<String> fill(
      TestNode node,
      String dkimKey,
      WebhookReceiver webhooks,
      Map<String, Namespace<?>> kinds,
      Instant now)
      throws Exception {
    UsedCluster used = new UsedCluster(node);
    node.inbox().setScript(UsedCluster::reply);
    node.setSecret("billing", "whsec_" + "abcd".repeat(8));
    node.apply(DOCUMENT.replace("$WEBHOOK", webhooks.url("/billing").toString()));
    used.addCustomers(webhooks);
    node.addDkimKey("example.com", "s1", dkimKey);
    used.send();
    used.writeRareKinds(kinds, now);
    return used.waiting;
  }

  private static SinkAction reply(SessionPoint point) {
    if (point.stage() != SessionStage.RCPT) {
      return SinkAction.PROCEED;
    }
    return switch (point.argument().replaceAll(".*<|[0-9]*@.*", "")) {
      case "unknown" -> SinkAction.reply("550 5.1.1 No such user");
      case "spam" -> SinkAction.reply("550 5.7.1 Message rejected as spam");
      case "full" -> SinkAction.reply("452 4.2.2 Mailbox full");
      default -> SinkAction.PROCEED;
    };
  }

  /** Returns the body of a successful call. */
  static JsonNode ok(HttpResponse<String> response) {
    assertThat(response.statusCode()).as("%s: %s", response, response.body()).isBetween(200, 299);
    try {
      return response.body().isEmpty()
          ? Json.object()
          : Json.parse(response.body().getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void addCustomers(WebhookReceiver webhooks) throws Exception {
    node.setAccount(TestNode.account("ann").addRoles(Role.ADMIN));
    node.setAccount(TestNode.account("shop").addQuota("recipients=1000/hour").setWeight(3));
    for (String name : List.of("careless", "late", "gone")) {
      node.setAccount(TestNode.account(name, name + ".example"));
    }
    Await.until(
        TIMEOUT,
        "the key file is imported",
        () -> admin.get("/v1/admin/domains").body().contains("shop.example"));
    node.setOwners("shop.example", "shop");
    node.addDomain("example.com");
    ok(admin.post("/v1/admin/dkim-keys", "{'domain': 'example.com', 'selector': 'removed'}"));
    ok(admin.delete("/v1/admin/dkim-keys/example.com/removed"));
    ok(admin.post("/v1/admin/accounts/shop/keys", "{'name': 'aws', 'ses': true}"));
    ok(
        admin.post(
            "/v1/admin/suppressions",
            "{'entries': [{'address': 'angry@example.net', 'reason': 'complaint'}]}"));
    HttpCaller shop = node.http().as("shop");
    ok(shop.post("/v1/keys", "{'name': 'newsletter'}"));
    ok(shop.post("/v1/domains", "{'name': 'unproven.example'}"));
    ok(shop.post("/v1/webhooks", "{'url': '%s'}".formatted(webhooks.url("/shop"))));
  }

  /** Submits a message, and returns its id. */
  static String submit(TestNode node, String account, String fields) {
    return ok(node.http()
            .as(account)
            .post(
                "/v1/messages",
                "{'from': 'news@%s.example', 'subject': 'News', %s}".formatted(account, fields)))
        .path("id")
        .asText();
  }

  private String schedule(String account, String fields) {
    waiting.add(submit(node, account, "'sendAt': '40h', " + fields));
    return waiting.getLast();
  }

  private void send() throws Exception {
    suspend("'zone': 'paused'");
    List<String> tried =
        List.of(
            submit(node, "shop", "'to': 'ada@example.net', 'text': 'Hi', 'unsubscribeList': 'a'"),
            submit(node, "shop", "'to': 'ada@warm.example', 'text': 'Hi', 'tags': ['spring']"),
            submit(node, "shop", "'to': 'spam@example.net', 'text': 'Hi'"),
            submit(
                node,
                "careless",
                "'to': ['unknown1@example.net', 'unknown2@example.net', 'unknown3@example.net'],"
                    + " 'text': 'Hi'"),
            submit(node, "shop", "'to': ['bob@example.net', 'full@example.net'], 'text': 'Hi'"));
    for (String id : tried) {
      assertThat(node.outcomes(id)).isNotEmpty();
    }
    waiting.add(tried.getLast());
    waiting.add(submit(node, "shop", "'to': 'ada@paused.example', 'text': 'Hi'"));
    schedule("shop", "'to': 'list@example.net', 'text': 'Hi', 'unsubscribeList': 'weekly'");
    schedule("shop", "'to': 'large@example.net', 'text': '%s'".formatted("Hi ".repeat(700_000)));
    schedule("shop", "'to': 'angry@example.net', 'text': 'Hi'");
    schedule("late", "'to': 'of-late@example.net', 'text': 'Hi'");
    schedule("gone", "'to': 'of-gone@example.net', 'text': 'Hi'");
    String partly =
        schedule("shop", "'to': ['held@example.net', 'free@example.net'], 'text': 'Hi'");
    ok(
        admin.post(
            "/v1/admin/messages/" + partly + "/operations",
            "{'operation': 'hold', 'seq': 1, 'reason': 'check'}"));
    suspend("'account': 'late'");
    node.removeAccount("gone");
  }

  private void suspend(String target) {
    ok(admin.post("/v1/admin/suspensions", "{'target': {%s}, 'reason': 'test'}".formatted(target)));
  }

  /**
   * Leaves the record of a removal, as a crash does. The cluster finishes it after some seconds.
   */
  static void interruptRemoval(TestNode node, Instant now) throws Exception {
    NodeStore.of(node)
        .entries()
        .put(
            AccountStore.REMOVALS,
            "lost",
            StoredRemoval.newBuilder()
                .setAccountId("lost")
                .setSinceMillis(now.toEpochMilli())
                .build());
  }

  /** Writes the kinds that would take minutes, or need a server on a privileged port. */
  private void writeRareKinds(Map<String, Namespace<?>> kinds, Instant now) throws Exception {
    NodeStore store = NodeStore.of(node);
    store.write(kinds.get("domain-checks"), "shop.example", ByteString.copyFromUtf8("passed"));
    store.write(
        kinds.get("mta-sts"),
        "example.org",
        ByteString.copyFromUtf8(
            "1 %d\nversion: STSv1\nmode: enforce\nmx: mx.example.org\nmax_age: 604800\n"
                .formatted(now.toEpochMilli())));
    byte[] key = {1, 2, 3};
    store.write(
        kinds.get("acme-keys"),
        "account",
        StoredAcmeKey.newBuilder()
            .setPrivateKey(store.secrets().seal(SealedEntries.ACME_KEY, "account", key))
            .build()
            .toByteString());
    store.write(
        kinds.get("dkim-provided"),
        "1",
        StoredDkimKey.newBuilder()
            .setPrivateKey(store.secrets().seal(SealedEntries.PROVIDED_DKIM_KEY, "1", key))
            .build()
            .toByteString());
  }
}
