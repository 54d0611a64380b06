package io.mailraft.system.delivery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.testkit.DkimVerifier;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** DKIM keys and secrets, from the command line to the receiver. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DkimTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern ID = Pattern.compile("\\b[0-9a-f]{18}\\b");
  private static final Pattern RECORD =
      Pattern.compile("^(\\S+)\\. IN TXT \\( (.*) \\)$", Pattern.MULTILINE);

  /** Host without 8BITMIME, so that content is converted. */
  private static final SinkScript OLD_HOST =
      point ->
          switch (point.stage()) {
            case EHLO -> SinkAction.reply("250-old.example\n250 PIPELINING");
            case RCPT ->
                point.argument().startsWith("unknown@")
                    ? SinkAction.reply("550 5.1.1 No such user")
                    : SinkAction.PROCEED;
            default -> SinkAction.PROCEED;
          };

  private final BlockingQueue<SmtpSink.Received> received = new LinkedBlockingQueue<>();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private FakeDnsServer dns;
  private LocalCluster cluster;
  private NodeProcess node;
  private String lastId = "";

  @BeforeAll
  void start() throws Exception {
    dns = FakeDnsServer.start().ttlSeconds(1);
    opened.add(dns);
    SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(OLD_HOST));
    opened.add(sink);
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(1, sink.port())
                .withSettings(
                    """
                    dns: { servers: ["127.0.0.1:%d"] }
                    mailerDaemon: { address: mailer-daemon@shop.example }
                    """
                        .formatted(dns.port())));
    opened.add(cluster);
    cluster.startAll(TIMEOUT);
    node = cluster.node("n1");
  }

  @AfterAll
  void stop() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  private String run(int status, String... command) {
    return CommandResult.expect(status, node, command);
  }

  private SmtpSink.Received deliver(String tag, String from, String text) throws Exception {
    return deliver(tag, from, "b@other.example", text);
  }

  /** Submits a message, and returns the next one that the sink receives. */
  private SmtpSink.Received deliver(String tag, String from, String to, String text)
      throws Exception {
    byte[] content =
        ("From: Ada <" + from + ">\r\nSubject: " + tag + "\r\n\r\n" + text).getBytes(UTF_8);
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), TIMEOUT)) {
      SmtpClientSession.Submitted submitted =
          session.submit(TestMessage.withContent(tag, from, List.of(to), content));
      assertThat(submitted).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      Matcher id = ID.matcher(submitted.toString());
      assertThat(id.find()).as("%s", submitted).isTrue();
      lastId = id.group();
    }
    SmtpSink.Received arrived = received.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(arrived).isNotNull();
    return arrived;
  }

  private String get(String path) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.sendAsync(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.http().getPort() + path))
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .join()
          .body();
    }
  }

  /** Publishes the records that a command has printed, and returns them by name. */
  private Map<String, String> publish(String output) {
    Map<String, String> records = new HashMap<>();
    Matcher matcher = RECORD.matcher(output);
    while (matcher.find()) {
      assertThat(matcher.group(2).split("\" \"", -1))
          .allSatisfy(part -> assertThat(part).hasSizeLessThanOrEqualTo(256));
      String text = matcher.group(2).replace("\" \"", "").replace("\"", "");
      dns.txt(matcher.group(1), text);
      records.put(matcher.group(1), text);
    }
    return records;
  }

  @Test
  void the_check_of_a_domain_verifies_a_signature_against_the_published_record() {
    Map.Entry<String, String> record =
        publish(run(0, "dkim", "generate", "checked.example")).entrySet().iterator().next();
    String name = record.getKey();
    // The status is 1 because the domain has no other records.
    assertThat(run(1, "domain", "check", "checked.example"))
        .contains(name + " matches the key, and verifies a signature");

    dns.forget(name).txt(name, record.getValue().replace("k=rsa", "h=sha1"));
    assertThat(run(1, "domain", "check", "checked.example"))
        .contains(name + " has the key, but does not verify a signature", "inappropriate hash");
  }

  @Test
  @Needs(Prerequisite.DKIM_VERIFIERS)
  void mail_is_signed_as_soon_as_the_record_of_a_new_key_is_visible() throws Exception {
    String unsigned = new String(deliver("m1", "a@shop.example", "x\r\n").content(), ISO_8859_1);
    assertThat(unsigned).doesNotContain("DKIM-Signature");
    Await.until(
        TIMEOUT,
        "the timeline says why",
        () ->
            get("/v1/messages/" + lastId + "/events")
                .contains("unsigned: no key for shop.example"));

    String generated = run(0, "dkim", "generate", "shop.example");
    assertThat(run(0, "domain", "show", "shop.example")).contains("waiting");
    Map<String, String> records = publish(generated);
    records.putAll(publish(run(0, "dkim", "generate", "shop.example", "--algorithm", "ed25519")));
    assertThat(records).hasSize(2);
    Await.until(
        TIMEOUT,
        "both keys sign",
        () -> run(0, "domain", "show", "shop.example").matches("(?s).*signing.*signing.*"));
    assertThat(
            run(0, "domain", "show", "--zone-file", "shop.example")
                .lines()
                .filter(line -> line.contains("._domainkey.")))
        .hasSize(2);

    List<byte[]> messages = new ArrayList<>();
    messages.add(deliver("m2", "a@news.shop.example", "x  y\r\n.\u00fc \r\n\r\n").content());
    messages.add(deliver("m3", "a@shop.example", "x".repeat(3_000) + "\r\n").content());
    messages.add(deliver("m4", "a@shop.example", "").content());
    assertThat(DkimVerifier.errors(records, messages)).isEmpty();
    assertThat(new String(messages.getFirst(), ISO_8859_1))
        .startsWith("Received: ")
        .contains("x  y\r\n.=C3=BC=20\r\n");
    assertThat(get("/metrics"))
        .containsPattern("mailraft_delivery_signatures_total\\{result=\"signed\"\\} 3");
    SmtpSink.Received notification =
        deliver("m5", "a@shop.example", "unknown@other.example", "caf\u00e9\r\n");
    assertThat(notification.mailFrom()).isEmpty();
    assertThat(DkimVerifier.errors(records, List.of(notification.content()))).isEmpty();

    assertThat(run(0, "domain", "show", "--zone-file", "shop.example")).endsWith("\n");
    assertThat(run(1, "dkim", "remove", "shop.example", "none")).contains("has no key");
    assertThat(run(2, "dkim", "generate", "shop example")).contains("is not a domain");
  }

  @Test
  void i12_the_command_that_reserves_a_domain_lists_the_accounts_that_lose_access() {
    run(0, "account", "add", "--generate", "plain");
    run(0, "account", "add", "--generate", "--any-domain", "gateway");
    assertThat(run(0, "account", "add", "--generate", "--domain", "bank.example", "bank"))
        .contains("can no longer send from bank.example: plain.");
    assertThat(run(0, "account", "show", "gateway")).containsPattern("sender domains +any");
    assertThat(run(0, "domain", "add", "gateway.example", "--account", "gateway"))
        .containsPattern("gateway.example +active +gateway")
        .contains("gateway.example: plain.");
    assertThat(run(1, "domain", "set", "bank.example", "--account", "bank,plain"))
        .contains("bank.example belongs to bank", "--share");
    assertThat(run(0, "domain", "set", "bank.example", "--add-account", "plain", "--share"))
        .containsPattern("bank.example +active +bank, plain ");
    assertThat(run(0, "domain", "set", "bank.example", "--account", "bank"))
        .containsPattern("bank.example +active +bank ");
  }

  @Test
  void secrets_are_listed_by_name_and_never_readable_on_disk() throws Exception {
    Path file = Files.writeString(cluster.directory().resolve("secret"), "Tr0ub4dor&3");
    run(0, "secret", "set", "relay-password", "--file", file.toString());
    Files.delete(file);
    assertThat(run(0, "secret", "list")).contains("relay-password").doesNotContain("Tr0ub4dor");
    assertThat(run(2, "secret", "set", "a b", "--file", "/dev/null")).contains("invalid name");
    try (Stream<Path> files = Files.walk(cluster.directory())) {
      assertThat(files.filter(Files::isRegularFile))
          .allSatisfy(each ->
              assertThat(new String(Files.readAllBytes(each), ISO_8859_1))
                  .doesNotContain("Tr0ub4dor"));
    }
    run(0, "secret", "remove", "relay-password", "--reason", "the next hop has changed");
    assertThat(run(0, "audit", "relay-password"))
        .contains(
            "the next hop has changed", "\n    secret relay-password removed: value: <hidden>\n");
    assertThat(run(1, "secret", "remove", "relay-password")).contains("no secret");
  }
}
