package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.testkit.SinkAction;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.LocalCluster;
import io.mailraft.testkit.cluster.NodeProcess;
import io.mailraft.testkit.cluster.SmtpClientSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Pages of the web console in a browser, with one node. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleTest {
  /** Markup, a mark that reverses the text after it, and an escape code of terminals. */
  private static final String HOSTILE = "<img src=x onerror=alert(1)> \u202egnp.exe \u001b[31m";

  private static final List<String> PAGES =
      List.of(
          "",
          "queue",
          "deliveries?domain=refused.example",
          "operations",
          "messages?q=exe",
          "sites",
          "zones",
          "zones/default",
          "domains",
          "settings/document",
          "settings/accounts",
          "settings/webhooks",
          "settings/suppressions",
          "settings/audit");

  private SmtpSink sink;
  private LocalCluster cluster;
  private NodeProcess node;
  private HttpCalls http;
  private ConsoleBrowser console;
  private Page page;

  @BeforeAll
  void start() throws Exception {
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(message -> {})
                .withScript(
                    point ->
                        switch (point.stage()) {
                          case EHLO -> SinkAction.reply("250 " + HOSTILE);
                          case RCPT ->
                              point.argument().endsWith("refused.example")
                                  ? SinkAction.reply("451 4.7.1 " + HOSTILE)
                                  : SinkAction.PROCEED;
                          default -> SinkAction.PROCEED;
                        }));
    cluster = LocalCluster.create(LocalCluster.Options.of(1, sink.port()));
    node = cluster.node("n1");
    cluster.startAll(ClusterRun.TIMEOUT);
    http = new HttpCalls(node);
    send("ada@refused.example");
    console = ConsoleBrowser.open(node);
    page = console.page();
    console.signIn(ConsoleBrowser.loginLink(node));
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
  }

  @AfterEach
  void noScriptHasFailed() {
    if (console != null) {
      console.assertNoProblems();
    }
  }

  /** Sends a message with a hostile subject, and returns its id. */
  private String send(String recipient) throws Exception {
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

  @Test
  void untrusted_text_stays_text_on_every_accessible_page() throws Exception {
    String id = send("eve@refused.example");
    for (String path : PAGES) {
      check(path);
    }
    check("sites/127.0.0.1%3A" + sink.port() + "?zone=default");
    assertThat(page.locator("main")).containsText("451 4.7.1 <img src=x");
    check("messages/" + id);
    assertThat(page.locator("h1")).containsText("<img src=x onerror=alert(1)> U+202Egnp.exe");
    assertThat(page.locator(".waiting")).containsText("451 4.7.1 <img src=x");
  }

  @Test
  void a_client_cannot_use_markup_as_its_name() throws Exception {
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT)) {
      assertThat(session.command("EHLO <img/src=x/onerror=alert(1)>").code()).isEqualTo(501);
    }
  }

  private void check(String path) throws Exception {
    console.show(path);
    assertThat(page.locator("[src=x]")).hasCount(0);
    String name = path.isEmpty() ? "overview" : path.replaceAll("[^A-Za-z0-9]+", "-");
    console.setTheme(ColorScheme.LIGHT);
    assertThat(console.accessibilityProblems("")).as(name).isEmpty();
    console.savePicture(name);
    console.setTheme(ColorScheme.DARK);
    assertThat(console.accessibilityProblems("color-contrast")).as("%s, dark", name).isEmpty();
    page.setViewportSize(390, 844);
    // Charts follow the new size a moment later.
    Await.until(
        ClusterRun.TIMEOUT,
        name + " fits on a phone",
        () ->
            Objects.equals(
                page.evaluate("document.documentElement.scrollWidth <= innerWidth"), true));
    console.savePicture(name + "-phone");
    page.setViewportSize(1300, 900);
  }

  @Test
  void a_waiting_message_is_found_and_cancelled() throws Exception {
    String id = send("bob@refused.example");
    page.keyboard().press("/");
    page.keyboard().type("bob@refused.example");
    page.keyboard().press("Enter");
    page.locator("main").getByRole(AriaRole.LINK).first().click();
    assertThat(page.locator("main")).containsText(id);
    assertThat(page.locator(".waiting")).containsText("Waits for its next attempt");
    console.button("Cancel delivery").click();
    page.getByLabel("Reason").fill("sent by mistake");
    page.keyboard().press("Enter");
    assertThat(page.locator(".timeline")).containsText("sent by mistake");
    assertThat(page.locator(".waiting")).hasCount(0);
  }

  @Test
  void rows_stay_in_place_under_the_pointer() throws Exception {
    send("one@first.refused.example");
    console.show("queue");
    assertThat(page.getByTitle("Live")).isVisible();
    Locator first = page.locator("tbody tr").first();
    String domain = first.locator("th").innerText();
    first.hover();
    for (int n = 0; n < 8; n++) {
      send("r" + n + "@largest.refused.example");
    }
    assertThat(page.locator("tbody tr").last()).containsText("largest.refused.example");
    assertThat(first).containsText(domain);
    page.locator("h1").hover();
    assertThat(first).containsText("largest.refused.example");
  }

  @Test
  void a_new_account_signs_in_with_its_password() {
    console.show("settings/accounts");
    console.button("New account").click();
    page.getByLabel("Name").fill("ann");
    page.getByLabel("Password").fill("correct horse");
    page.getByLabel("Read:").check();
    console.button("Save").click();
    assertThat(page.locator("tbody")).containsText("ann");
    console.button("Sign out").click();
    console.signIn("ann", "correct horse");
    // This account has no right to see other accounts.
    assertThat(page.locator("main")).containsText("does not have the role admin");
    console.button("Sign out").click();
    console.signIn(ConsoleBrowser.loginLink(node));
  }

  @Test
  void a_node_without_a_call_says_so() {
    page.route(
        "**/v1/admin/dkim-keys",
        route ->
            route.fulfill(
                new Route.FulfillOptions()
                    .setStatus(404)
                    .setBody("{\"detail\":\"unknown path; /v1/openapi.json lists all calls\"}")));
    page.navigate(page.url().replaceAll("#.*", "#/domains"));
    assertThat(page.locator("main")).containsText("Not available on this node");
    page.unroute("**/v1/admin/dkim-keys");
  }

  @Test
  void the_cluster_document_is_checked_while_it_is_written() throws Exception {
    console.show("settings/document");
    Locator editor =
        page.getByLabel("Cluster document", new Page.GetByLabelOptions().setExact(true));
    String before = editor.inputValue();
    editor.press("Control+Home");
    page.keyboard().type("blockl");
    assertThat(page.getByRole(AriaRole.OPTION)).containsText("blocklistPause");
    page.keyboard().press("Enter");
    page.keyboard().type("soon\n");
    assertThat(page.locator(".problem-lines")).containsText("Line 1");
    editor.fill("blocklistPause: 2h\n" + before);
    console.button("Review changes").click();
    assertThat(page.locator(".diff")).containsText("+blocklistPause: 2h");
    console.button("Apply").click();
    page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName("Keep version")).click();
    assertThat(page.getByText("The previous version returns")).hasCount(0);
    console.show("settings/audit?text=apply%20document");
    // Without the checks of the editor.
    assertThat(page.locator("tbody tr")).hasCount(1);
  }
}
