package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** One node, and a browser that is signed in to its console. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ConsoleCase {
  /** Markup, a mark that reverses the text after it, and an escape code of terminals. */
  private static final String HOSTILE = "<img src=x onerror=alert(1)> \u202egnp.exe \u001b[31m";

  SmtpSink sink;
  private FakeDnsServer dns;
  private LocalCluster cluster;
  NodeProcess node;
  HttpCalls http;
  ConsoleBrowser console;
  Page page;

  @BeforeAll
  void start() throws Exception {
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(message -> {})
                .withScript(point ->
                    switch (point.stage()) {
                      case EHLO -> SinkAction.reply("250 " + HOSTILE);
                      case RCPT ->
                          point.argument().startsWith("full")
                              ? SinkAction.reply("452 4.2.2 Mailbox full")
                              : point.argument().startsWith("gone")
                                  ? SinkAction.reply("550 5.1.1 No such user")
                                  : point.argument().endsWith("refused.example")
                                      ? SinkAction.reply("451 4.7.1 " + HOSTILE)
                                      : SinkAction.PROCEED;
                      default -> SinkAction.PROCEED;
                    }));
    dns = FakeDnsServer.start();
    String settings =
        """
        dns: { servers: ["127.0.0.1:%d"] }
        receivers: { limited.example: { rate: 20/minute } }
        webhooks:
          endpoints:
            shop: { url: "https://shop.example.com/mail-events", secret: shop-webhook }
        """
            .formatted(dns.port());
    cluster = LocalCluster.create(LocalCluster.Options.of(1, sink.port()).withSettings(settings));
    node = cluster.node("n1");
    cluster.startAll(ClusterRun.TIMEOUT);
    http = new HttpCalls(node);
    send("ada@refused.example");
    console = ConsoleBrowser.open(node);
    page = console.page();
    console.signIn(ConsoleBrowser.loginLink(node));
    // No mail was delivered yet.
    assertThat(page.locator(".steps")).containsText("Add a sender domain");
    console.savePicture("first-steps");
    assertThat(DialogRules.check(console)).contains("Send a test message");
  }

  @AfterAll
  void stop() throws IOException {
    if (console != null) {
      console.close();
    }
    if (http != null) {
      http.close();
    }
    if (cluster != null) {
      cluster.close();
    }
    if (sink != null) {
      sink.close();
    }
    if (dns != null) {
      dns.close();
    }
  }

  @AfterEach
  void noScriptHasFailed() {
    if (console != null) {
      console.assertNoProblems();
    }
  }

  /** Sends a message with a hostile subject, and returns its id. */
  String send(String recipient) throws Exception {
    String subject = Base64.getEncoder().encodeToString(HOSTILE.getBytes(StandardCharsets.UTF_8));
    String mail = "Subject: =?utf-8?B?" + subject + "?=\r\n\r\ntext\r\n";
    HttpCalls.Answer answer =
        http.post(
            "/send-raw?from=shop@example.com&to=" + recipient,
            HttpCalls.MAIL,
            mail.getBytes(StandardCharsets.US_ASCII));
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    return answer.text("id");
  }

  Locator field(String label) {
    return page.locator("dialog").getByLabel(Pattern.compile("^\\s*" + label));
  }
}
