package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.testkit.FakeDnsServer;
import io.mailraft.testkit.SinkAction;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.LocalCluster;
import io.mailraft.testkit.cluster.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pages of the web console in a browser, with one node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.CHROMIUM)
class ConsoleTest {
  private static final Pattern DISK_AND_MEMORY =
      Pattern.compile("[1-9][0-9.,]* [MG]iB free of.*heap [1-9]", Pattern.DOTALL);

  /** Markup, a mark that reverses the text after it, and an escape code of terminals. */
  private static final String HOSTILE = "<img src=x onerror=alert(1)> \u202egnp.exe \u001b[31m";

  /**
   * Visit of a route.
   *
   * @param address part of the address after {@code #/}
   * @param text text that the page shows only with its data
   */
  private record Visit(String address, String text) {}

  private SmtpSink sink;
  private FakeDnsServer dns;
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
                .withScript(point ->
                    switch (point.stage()) {
                      case EHLO -> SinkAction.reply("250 " + HOSTILE);
                      case RCPT ->
                          point.argument().startsWith("full")
                              ? SinkAction.reply("452 4.2.2 Mailbox full")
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
  void each_route_shows_its_data_without_defects_and_is_accessible() throws Exception {
    createData();
    String id = send("eve@refused.example");
    String reply = "451 4.7.1 <img src=x";
    String subject = "<img src=x onerror=alert(1)> U+202Egnp.exe";
    Map<String, Visit> visits = new TreeMap<>();
    visits.put("", new Visit("", "Webhook shop fails"));
    visits.put("queue", new Visit("queue", "refused.example"));
    visits.put("deliveries", new Visit("deliveries?domain=refused.example", reply));
    visits.put("operations", new Visit("operations", "wrong price"));
    visits.put("messages", new Visit("messages?q=exe", subject));
    visits.put("messages/*", new Visit("messages/" + id, reply));
    visits.put("sending", new Visit("sending", "127.0.0.1:" + sink.port()));
    visits.put("receivers/*", new Visit("receivers/127.0.0.1%3A" + sink.port(), reply));
    visits.put("deliverability", new Visit("deliverability?days=1", "127.0.0.1:" + sink.port()));
    visits.put("accounts/*", new Visit("accounts/shop", "shop.example"));
    visits.put("replies", new Visit("replies?days=1", reply));
    visits.put("sources", new Visit("sources", "127.0.0.1"));
    visits.put("sources/*", new Visit("sources/127.0.0.1", "127.0.0.1:" + sink.port()));
    visits.put("nodes", new Visit("nodes", "this node"));
    visits.put("nodes/*", new Visit("nodes/n1", "50 connections"));
    visits.put("settings/sessions", new Visit("settings/sessions", "End session"));
    visits.put("zones", new Visit("zones", "refuses our mail"));
    visits.put("zones/*", new Visit("zones/default", "addresses of the node"));
    visits.put("domains", new Visit("domains", "mail2026"));
    visits.put("domains/*", new Visit("domains/example.com", "has no SPF record"));
    visits.put("settings", new Visit("settings", "Review changes"));
    visits.put("settings/document", new Visit("settings/document", "Review changes"));
    visits.put("accounts", new Visit("accounts", "shop.example"));
    visits.put("settings/webhooks", new Visit("settings/webhooks", "/mail-events"));
    visits.put("settings/suppressions", new Visit("settings/suppressions", "asked by phone"));
    visits.put("settings/audit", new Visit("settings/audit", "refuses our mail"));
    assertThat(visits.keySet())
        .as("each route in routes.js needs a visit")
        .containsExactlyInAnyOrderElementsOf(console.routes());
    for (Visit visit : visits.values()) {
      check(visit);
    }
    console.show("nodes");
    assertThat(page.locator("main")).containsText("One more failure stops mail");
    console.show("nodes/n1");
    assertThat(page.locator(".facts")).containsText(DISK_AND_MEMORY);
    assertThat(page.locator("[aria-labelledby=replicas]")).containsText("leader");
    console.show("messages/" + id);
    assertThat(page.locator("h1")).containsText(subject);
    assertThat(page.locator(".waiting")).containsText(reply);
    console.button("Read header and text").click();
    assertThat(page.locator("pre.content")).containsText("Subject: =?utf-8?B?");
  }

  @Test
  void the_search_shows_complaints_and_refused_submissions() throws Exception {
    String id = send("angry@search.example");
    Await.until(
        ClusterRun.TIMEOUT,
        "the delivery",
        () -> CommandResult.of(node, "why", id).text().contains(": delivered"));
    byte[] complaint = "{\"recipient\": \"angry@search.example\"}".getBytes(StandardCharsets.UTF_8);
    assertThat(
            http.post("/v1/messages/" + id + "/complaint", "application/json", complaint).status())
        .isLessThan(300);
    assertThat(CommandResult.expect(0, node, "why", "angry@search.example"))
        .contains("delivered, complained");
    assertThat(http.send("{'to': 'angry@search.example', 'text': 'x'}").status()).isEqualTo(400);

    check(new Visit("messages?q=angry@search.example", "from: is missing"));
    assertThat(page.locator("main")).containsText("complained");
    console.show("messages?state=refused");
    assertThat(page.locator("[aria-labelledby=refused]")).containsText("angry@search.example");
    console.show("messages/" + id);
    assertThat(page.locator("header.message")).containsText("complained");
  }

  @Test
  void a_search_is_filtered_and_exported_beyond_its_first_page() throws Exception {
    String before = send("early@export.example");
    List<String> to = IntStream.range(0, 60).mapToObj(n -> "r" + n + "@export.example").toList();
    String first = send(String.join("&to=", to) + "&to=ada@elsewhere.example");
    Instant from = Instant.ofEpochMilli(Long.parseLong(first.substring(0, 11), 16));
    console.show("messages");
    page.getByLabel("Recipient domain").fill("export.example");
    page.keyboard().press("Enter");
    assertThat(page.locator("tbody tr")).hasCount(2);
    page.getByLabel("Submitted before").fill("2001-01-31T10:00");
    assertThat(page.locator("main")).containsText("No message matches");
    console.show("messages?domain=export.example&from=" + from);
    assertThat(page.locator("tbody tr")).hasCount(1);

    Download file = page.waitForDownload(() -> console.button("Export CSV").click());
    assertThat(file.suggestedFilename()).isEqualTo("mailraft-deliveries.csv");
    assertThat(Files.readString(file.path())).hasLineCount(61).doesNotContain(before, "\u001b");
    assertThat(
            CommandResult.expect(
                0,
                node,
                "message",
                "list",
                "--csv",
                "--state=all",
                "--domain=export.example",
                "--since=" + from))
        .hasLineCount(61)
        .startsWith("id,seq,accepted,");
    assertThat(
            CommandResult.expect(0, node, "message", "list", "--state=all", "--until=2001-01-31"))
        .contains("No deliveries match");
  }

  @Test
  void an_export_loads_all_pages_and_says_if_it_is_cut() {
    AtomicInteger pages = new AtomicInteger();
    page.route(
        "**/suppressions/export*",
        route -> {
          int number = pages.incrementAndGet();
          List<String> lines =
              IntStream.range(0, 100_000).mapToObj(n -> "\"" + number + "-" + n + "\"").toList();
          route.fulfill(
              new Route.FulfillOptions()
                  .setBody(
                      "{\"header\": \"address\", \"lines\": %s, \"next\": \"more\"}"
                          .formatted(lines)));
        });
    console.show("settings/suppressions");
    Download file = page.waitForDownload(() -> console.button("Export CSV").click());
    page.unroute("**/suppressions/export*");
    assertThat(file.suggestedFilename()).isEqualTo("mailraft-suppressions-incomplete.csv");
    assertThat(page.locator("main")).containsText("it ends after 200,000 lines");
  }

  @Test
  void a_category_leads_to_its_replies_and_a_full_mailbox_suspends_no_domain() throws Exception {
    send("full1@mailbox.example&to=full2@mailbox.example");
    Await.until(
        ClusterRun.TIMEOUT,
        "the statistics have the deferrals",
        () -> CommandResult.of(node, "stats", "--output", "json").text().contains("mailbox_full"));
    console.show("deliverability?days=30&zone=default");
    page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName("mailbox full")).click();
    assertThat(page.getByLabel("Period").locator("[aria-current]")).hasText("30 days");
    assertThat(page.locator(".chip")).containsText("Zone default");
    assertThat(page.locator("tbody tr")).hasCount(1);
    assertThat(page.locator("tbody td.number")).hasText(new String[] {"2", "0"});
    page.locator("tbody a").click();
    assertThat(page.locator(".waiting")).containsText("Only this mailbox is concerned");
    assertThat(console.button("Suspend domain")).hasCount(0);
    console.show("replies?category=mailbox_full&from=2020-01-01&to=2020-01-02");
    assertThat(page.locator("main")).containsText("No such refusal in this period");
  }

  @Test
  void a_pause_for_one_domain_is_no_block_of_the_source() {
    assertThat(
            console.withModule(
                "pages/sources.js",
                """
                ({ describeSource }) => ["example.net", ""].map((recipientDomain) => {
                  const actions = [{ action: "pause_source", source: "192.0.2.10", recipientDomain }];
                  return describeSource({ zones: [], nodes: [], suspensions: [], actions }, "192.0.2.10").state;
                })
                """))
        .containsExactly("paused for a domain", "blocked by a receiver");
  }

  @Test
  void trends_judge_relative_changes_of_enough_mail() {
    assertThat(
            console.withModule(
                "rates.js",
                """
                ({ trend }) => {
                  const sum = (all, bounced, deferred = 0) => ({ delivered: all - bounced, bounced, deferred, expired: 0, complained: 0 });
                  const month = (bounced) => Array.from({ length: 30 }, (_, day) => ({ fromMillis: day, sum: sum(10000, bounced(day)) }));
                  const of = (steps) => trend(sum(300000, steps.reduce((all, step) => all + step.sum.bounced, 0)), steps);
                  const text = (found) => (found?.sign ? `${found.sign} ${found.measure.name} ${found.since ?? "period"}` : found ? "steady" : "unknown");
                  return [
                    trend(sum(10000, 320, 5000), [], sum(10000, 50, 5000)),
                    trend(sum(10000, 50), [], sum(10000, 320)),
                    trend(sum(100000, 23500), [], sum(100000, 20000)),
                    trend(sum(200, 6), [], sum(200, 1)),
                    trend(sum(20, 20), [], sum(20, 0)),
                    of(month((day) => (day >= 28 ? 400 : 50))),
                    of(month((day) => (day === 20 || day === 21 ? 400 : 50))),
                    of(month((day) => 45 + (day % 3) * 5)),
                  ].map(text);
                }
                """))
        .containsExactly(
            "1 bounces period",
            "-1 bounces period",
            "steady",
            "steady",
            "unknown",
            "1 bounces 28",
            "steady",
            "steady");
  }

  /** Creates an entry for each list of the console. */
  private void createData() throws Exception {
    send("one@refused.example&to=two@example.net");
    console.call(
        "PUT",
        "accounts/shop",
        "{'account': {'roles': ['SEND'], 'domains': ['shop.example']}, 'create': true}");
    console.call("POST", "accounts/shop/keys", "{'name': 'orders', 'roles': ['SEND']}");
    console.call("POST", "dkim-keys", "{'domain': 'example.com', 'selector': 'mail2026'}");
    console.call(
        "POST",
        "suppressions",
        "{'entries': [{'address': 'zoe@example.net', 'reason': 'asked by phone'}]}");
    console.call(
        "POST",
        "suspensions",
        "{'target': {'domain': 'example.org'},"
            + " 'reason': 'refuses our mail', 'durationMillis': 7200000}");
    console.call(
        "POST",
        "operations",
        "{'operation': 'cancel', 'selection': {'tags': ['spring']}, 'reason': 'wrong price'}");
  }

  @Test
  void the_search_for_defects_finds_each_kind() {
    console.show("zones");
    page.evaluate(
        """
        () => {
          const add = (name, properties) =>
            document.body.append(Object.assign(document.createElement(name), { className: "seeded" }, properties));
          const space = " ".repeat(100);
          add("p", { textContent: `${{}.missing}${space}` });
          add("p", { title: `${{}}${space}` });
          add("p", { textContent: `${0 / 0} s` });
          add("p", { role: "alert", textContent: "failed call" });
          add("a", { href: "#/settings/missing" });
        }
        """);
    List<String> defects = console.defects();
    page.evaluate("document.querySelectorAll('.seeded').forEach((element) => element.remove())");
    assertThat(String.join("\n", defects))
        .contains("undefined", "[object Object]", "NaN", "failed call", "settings/missing");
  }

  private void check(Visit visit) throws Exception {
    String path = visit.address();
    console.show(path);
    console.assertNoProblems();
    assertThat(page.locator("main")).containsText(visit.text());
    assertThat(console.defects()).as(path).isEmpty();
    checkDialogs(path);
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
    assertThat(
            page.evaluate(
                "[...document.querySelectorAll('td[data-label=State]')].every((cell) => cell.getBoundingClientRect().right <= innerWidth)"))
        .as("the states of %s are in sight on a phone", name)
        .isEqualTo(true);
    console.savePicture(name + "-phone");
    page.setViewportSize(1300, 900);
  }

  /** Opens the dialog of each button, but only one for buttons with the same text. */
  private void checkDialogs(String path) {
    Locator buttons = page.locator("main [aria-haspopup=dialog]");
    for (String text : new TreeSet<>(buttons.allTextContents())) {
      buttons.filter(new Locator.FilterOptions().setHasText(text.strip())).first().click();
      assertThat(page.locator("dialog")).isVisible();
      assertThat(page.getByText("Loading…")).hasCount(0);
      assertThat(console.defects()).as("%s, dialog %s", path, text).isEmpty();
      page.keyboard().press("Escape");
      assertThat(page.locator("dialog")).hasCount(0);
    }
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
  void a_campaign_shows_its_end_and_its_place_in_the_queue_and_gets_another_priority()
      throws Exception {
    for (int n = 0; n < 5; n++) {
      sendCampaign(50);
    }
    String id = sendCampaign(1);
    Await.until(
        ClusterRun.TIMEOUT,
        "the campaign has an end",
        () -> {
          try {
            return http.get("/v1/estimate?tag=autumn").body().contains("estimatedEnd");
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    console.show("deliveries?tag=autumn");
    assertThat(page.locator("main"))
        .containsText("Estimated end of the queued mail with the tag autumn");
    console.savePicture("campaign");
    console.button("Prioritize").click();
    page.getByLabel("New priority").selectOption("high");
    page.getByLabel("Reason").fill("ends today");
    console.savePicture("prioritize");
    runOperation();

    console.show("messages/" + id);
    assertThat(page.locator(".timeline")).containsText("Priority changed to high");
    assertThat(page.locator(".waiting")).containsText("Priority high. Deliveries ahead");
    assertThat(console.defects()).isEmpty();
    console.savePicture("turn");

    // Other tests expect a short queue.
    console.show("deliveries?tag=autumn");
    console.button("Cancel").click();
    page.getByLabel("Reason").fill("too late");
    runOperation();
  }

  /** Sends a message with the tag autumn to a limited domain, and returns its id. */
  private String sendCampaign(int recipients) throws Exception {
    List<String> to =
        IntStream.range(0, recipients).mapToObj(n -> "'r" + n + "@limited.example'").toList();
    String body =
        "{'from': 'shop@example.com', 'to': %s, 'text': 'Hello', 'tags': ['autumn']}"
            .formatted(to)
            .replace('\'', '"');
    return http.post("/v1/messages", HttpCalls.JSON, body.getBytes(StandardCharsets.UTF_8))
        .text("id");
  }

  private void runOperation() {
    console.withLateAnswer(
        "/operations/",
        () -> console.button("Preview").click(),
        () -> assertThat(page.locator("dialog")).containsText("ready"));
    page.locator("dialog button.primary", new Page.LocatorOptions().setHasText("deliveries"))
        .click();
    assertThat(page.locator("dialog")).containsText("done");
    page.keyboard().press("Escape");
  }

  @Test
  void a_late_answer_does_not_replace_a_live_update() {
    console.show("zones");
    console.withLateAnswer(
        "/operations",
        () -> console.show("operations"),
        () -> {
          console.call(
              "POST",
              "operations",
              "{'operation': 'hold', 'selection': {'tags': ['late']}, 'reason': 'newer', 'run': true}");
          assertThat(page.locator("tbody tr", new Page.LocatorOptions().setHasText("newer")))
              .containsText("done");
        });
    assertThat(page.locator("main").innerText()).contains("newer");
  }

  @ParameterizedTest
  @CsvSource({
    "settings/suppressions?address=, /suppressions?address=, suppressed",
    "settings/audit?text=, /audit?text=, audited"
  })
  void a_late_answer_does_not_replace_that_of_a_newer_filter(
      String address, String call, String name) {
    String entry = name + "@late.example";
    console.call(
        "POST",
        "suppressions",
        "{'entries': [{'address': '%s', 'reason': 'asked by phone'}]}".formatted(entry));
    console.show(address);
    console.withLateAnswer(
        call + "nobody",
        () -> console.show(address + "nobody@late.example"),
        () -> {
          console.show(address + entry);
          assertThat(page.locator("tbody tr")).hasCount(1);
        });
    assertThat(page.locator("main").innerText()).contains(entry);
  }

  @Test
  void a_late_end_of_an_action_loads_the_list_of_the_newer_filter() {
    console.show("settings/suppressions?address=first@late.example");
    console.button("Add").click();
    field("Address or domain").fill("first@late.example");
    console.withLateAnswer(
        "/suppressions",
        () -> page.keyboard().press("Enter"),
        () -> {
          page.keyboard().press("Escape");
          console.show("settings/suppressions?address=second@late.example");
          console.call("POST", "suppressions", "{'entries': [{'address': 'second@late.example'}]}");
        });
    assertThat(page.locator("tbody th")).hasText("second@late.example");
  }

  @Test
  void the_document_cannot_be_replaced_while_its_review_is_late() {
    String original = document();
    applyDocument("# older\n" + original);
    applyDocument(original);
    page.reload();
    console.show("settings/document");
    Locator rollBack = page.getByLabel("Roll back to version");
    console.withLateAnswer(
        "/document?version",
        () -> rollBack.first().click(),
        () -> assertThat(rollBack.last()).isDisabled());
    assertThat(page.locator(".diff")).containsText("+# older");
    console.button("Back").click();

    Locator editor =
        page.getByLabel("Cluster document", new Page.GetByLabelOptions().setExact(true));
    // The first call is the check of the typed text.
    console.withLateAnswer("/document", () -> editor.fill("# newer\n" + original), () -> {});
    console.withLateAnswer(
        "/document",
        () -> console.button("Review changes").click(),
        () -> {
          assertThat(editor).not().isEditable();
          assertThat(console.button("Discard changes")).isDisabled();
        });
    assertThat(page.locator(".diff")).containsText("+# newer");
    console.button("Back").click();
    console.button("Discard changes").click();
  }

  @Test
  void the_form_of_an_account_keeps_its_weight_and_priority() {
    console.show("accounts");
    console.button("New account").click();
    page.getByLabel("Name").fill("codes");
    page.getByText("Zones, priority and rights").click();
    page.getByLabel("Weight").fill("3");
    page.getByLabel("Default priority").selectOption("high");
    console.savePicture("account");
    saveAndOpenAccount("CODE", "codes");
    console.button("Change quota").click();
    field("Recipients").fill("1000/hour, 5000/day");
    console.button("Save").click();
    assertThat(page.locator("[aria-labelledby=quota]")).containsText("recipients=5000/day");
    console.button("Edit account").click();
    assertThat(page.getByLabel("Weight")).hasValue("3");
    assertThat(page.getByLabel("Default priority")).hasValue("high");
    field("Weight").fill("4");
    console.button("Save").click();
    assertThat(page.locator("dialog")).hasCount(0);
    assertThat(CommandResult.expect(0, node, "account", "list", "--output", "json"))
        .contains("1000/hour");
  }

  @Test
  void the_forms_of_an_account_undo_no_change_of_a_colleague() {
    CommandResult.expect(0, node, "account", "add", "--generate", "--role", "admin,send", "stale");
    console.show("accounts/stale");
    console.button("Edit account").click();
    page.getByLabel("Any domain").check();
    console.button("Back").click();
    console.button("Change quota").click();
    CommandResult.expect(0, node, "account", "set", "stale", "--role", "send");
    field("Recipients").fill("70/hour");
    console.button("Save").click();
    assertThat(page.locator("[aria-labelledby=quota]")).containsText("recipients=70/hour");

    console.button("Edit account").click();
    CommandResult.expect(0, node, "account", "set", "stale", "--network", "192.0.2.0/24");
    field("Weight").fill("4");
    console.button("Save").click();
    assertThat(page.locator("dialog")).hasCount(0);

    console.button("Edit account").click();
    CommandResult.expect(0, node, "account", "set", "stale", "--role", "manage");
    page.getByLabel("Read:").check();
    console.button("Save").click();
    assertThat(page.locator("dialog")).containsText("has got another value of roles");
    console.button("Back").click();

    assertThat(CommandResult.expect(0, node, "account", "show", "stale"))
        .containsPattern("roles +manage\n")
        .containsPattern("weight +4\n")
        .contains("recipients=70/hour", "192.0.2.0/24", "all without an owner");
  }

  @Test
  void a_new_ses_key_is_shown_with_its_access_key_id() {
    console.show("accounts");
    console.button("New account").click();
    page.getByLabel("Name").fill("signing");
    saveAndOpenAccount("signing", "signing");
    console.button("New key").click();
    field("Purpose").fill("shop");
    page.getByLabel("SES key").check();
    console.button("Create key").click();
    assertThat(page.locator("dialog")).containsText("The access key id is mr_");
    console.button("Done").click();
    assertThat(page.locator("[aria-labelledby=keys] tbody th")).containsText("(SES)");
  }

  /** Saves the form of a new account, searches the account in the list, and opens its page. */
  private void saveAndOpenAccount(String search, String name) {
    console.button("Save").click();
    // The page behind an open dialog takes no input.
    assertThat(page.locator("dialog[open]")).hasCount(0);
    page.getByPlaceholder("Account, domain or key id").fill(search);
    // A single text would fail at once while the list still has other accounts.
    assertThat(page.locator("tbody th")).hasText(new String[] {name});
    page.locator("tbody th a").click();
  }

  private Locator field(String label) {
    return page.locator("dialog").getByLabel(Pattern.compile("^\\s*" + label));
  }

  /** Submits a form for the cluster document, compares its changed lines, and applies them. */
  private void applyChange(String... lines) {
    review(lines);
    assertThat(page.locator("dialog [role=alert]").allTextContents()).isEmpty();
    apply();
  }

  /** As {@link #applyChange}, for a pool whose addresses the node does not have. */
  private void forceChange(String... lines) {
    review(lines);
    assertThat(page.locator("dialog [role=alert]")).containsText("no live node can serve");
    field("Apply the document anyway").check();
    apply();
  }

  private void review(String... lines) {
    console.button("Review change").click();
    assertThat(page.locator(".diff :is(.added, .removed)")).hasText(lines);
  }

  private void apply() {
    field("Reason").fill("daily work");
    console.button("Apply").click();
    assertThat(page.locator(".diff")).hasCount(0);
  }

  private void applyDocument(String yaml) {
    console.call("PUT", "document", "{'force': true, 'yaml': %s}".formatted(quoted(yaml)));
  }

  private static String quoted(String text) {
    return "'" + text.replace("\"", "\\\"").replace("'", "\\u0027").replace("\n", "\\n") + "'";
  }

  private String document() {
    return (String)
        page.evaluate("async () => (await (await fetch('/v1/admin/document')).json()).yaml");
  }

  @Test
  void forms_change_only_their_own_lines_of_the_cluster_document() throws Exception {
    String original = document();
    String commented =
        """
        # Ask the postmaster first.
        zones:
          default: { host: 127.0.0.1, port: %d, connections: 50 }
          bulk:
            pool:
              - { address: 127.0.0.11 } # oldest
          news:
            pool:
              - { address: 127.0.0.11 }
        receivers:
          example.net: { rate: 5/minute, burst: 2, retry: [1h] } # agreed
        """
            .formatted(sink.port());
    applyDocument(commented);
    try {
      changeLimits();
      changePool();
      changeWebhook();
      assertThat(document()).startsWith("# Ask the postmaster first.\n");
    } finally {
      page.keyboard().press("Escape");
      applyDocument(original);
    }
  }

  private void changeLimits() {
    console.show("sending");
    console.button("Change limit of example.net").click();
    field("Rate").fill("fast");
    console.button("Review change").click();
    assertThat(page.locator("dialog [role=alert]")).containsText("receivers.example.net.rate:");
    field("Rate").fill("60/minute");
    applyChange(
        "- example.net: { rate: 5/minute, burst: 2, retry: [1h] } # agreed",
        "+ example.net: { rate: 60/minute, burst: 2, retry: [1h] } # agreed");
    assertThat(page.locator("[aria-labelledby=limits]")).containsText("60/minute");

    console.button("Remove limit of example.net").click();
    assertThat(page.locator("dialog")).containsText("Other settings of this receiver stay");
    applyDocument(document() + "blocklistPause: 3h\n");
    console.button("Review change").click();
    assertThat(page.locator("dialog [role=alert]")).containsText("begin the change again");
    page.keyboard().press("Escape");
    console.button("Remove limit of example.net").click();
    applyChange(
        "- example.net: { rate: 60/minute, burst: 2, retry: [1h] } # agreed",
        "+ example.net: { retry: [1h] } # agreed");

    console.show("receivers/*.example.org");
    console.button("Set limit").click();
    field("Connections").fill("4");
    applyChange("+ \"mx:*.example.org\": { connections: 4 }");
  }

  private void changePool() {
    console.show("zones/bulk");
    console.button("Add address").click();
    field("IP address").fill("127.0.0.12");
    field("HELO name").fill("b.example.com");
    forceChange("+ - { address: 127.0.0.12, name: b.example.com }");
    console.button("Change 127.0.0.12 in bulk").click();
    field("HELO name").fill("");
    field("Weight").fill("3");
    applyChange(
        "- - { address: 127.0.0.12, name: b.example.com }",
        "+ - { address: 127.0.0.12, weight: 3 }");
    console.button("Remove 127.0.0.12 from bulk").click();
    forceChange("- - { address: 127.0.0.12, weight: 3 }");

    console.button("Warm-up of 127.0.0.11").click();
    field("Warm-up").selectOption("fixed");
    field("Recipients on each day").fill("50, 100");
    applyChange(
        "- - { address: 127.0.0.11 } # oldest",
        "+ - { address: 127.0.0.11, warmup: { perDay: [50, 100] } } # oldest",
        "- - { address: 127.0.0.11 }",
        "+ - { address: 127.0.0.11, warmup: { perDay: [50, 100] } }");
    assertThat(page.locator("[aria-labelledby=pools]")).containsText("fixed, 2 days");
  }

  private void changeWebhook() throws Exception {
    console.show("settings/webhooks");
    console.button("Add webhook").click();
    field("Name").fill("app");
    field("URL").fill("http://127.0.0.1:1/");
    console.button("Review change").click();
    field("Reason").fill("not a public address");
    console.button("Apply").click();
    assertThat(page.locator("dialog [role=alert]")).containsText("allowedNetworks");
    assertThat(CommandResult.expect(0, node, "secret", "list")).doesNotContain("app-webhook");
    console.button("Back").click();
    field("Private networks").fill("127.0.0.0/8");
    String endpoint =
        "app: { url: http://127.0.0.1:1/, secret: app-webhook, allowedNetworks: [127.0.0.0/8]";
    applyChange("+webhooks:", "+ endpoints:", "+ " + endpoint + " }");
    assertThat(page.locator("dialog code")).containsText("whsec_");
    console.button("Done").click();
    assertThat(CommandResult.expect(0, node, "secret", "list")).contains("app-webhook");

    console.button("Change webhook app").click();
    field("Format").selectOption("mailgun");
    field("bounced").check();
    applyChange("- " + endpoint + " }", "+ " + endpoint + ", format: mailgun, events: [bounced] }");
    console.button("Remove webhook app").click();
    applyChange(
        "- endpoints:",
        "- " + endpoint + ", format: mailgun, events: [bounced] }",
        "+ endpoints: {}");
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
    console.show("accounts");
    console.button("New account").click();
    page.getByLabel("Name").fill("ann");
    page.getByLabel("Password").fill("correct horse");
    page.getByLabel("Read:").check();
    console.button("Save").click();
    assertThat(page.locator("tbody")).containsText("ann");
    console.button("Sign out").click();
    console.signIn("ann", "correct horse");
    // This account has no right to see other accounts.
    assertThat(page.locator("main")).containsText("need the role admin");
    console.button("Sign out").click();
    console.signIn(ConsoleBrowser.loginLink(node));
  }

  @Test
  void the_dialogs_of_a_domain_keep_no_input_and_send_only_what_the_user_has_changed() {
    for (String name : List.of("first", "second", "third")) {
      console.call(
          "PUT", "accounts/owner-" + name, "{'account': {'roles': ['SEND']}, 'create': true}");
    }
    console.show("domains");
    console.button("Add domain").click();
    field("Name").fill("edited.example");
    field("Owners").fill("owner-first");
    console.button("Save").click();
    assertThat(page.locator("dialog")).hasCount(0);
    console.show("domains/edited.example");
    console.button("Edit domain").click();
    field("Owners").fill("abandoned");
    console.button("Back").click();

    console.button("Edit domain").click();
    assertThat(field("Owners")).hasValue("owner-first");
    console.call("PUT", "domains/edited.example", "{'addOwners': ['owner-second'], 'share': true}");
    field("Owners").fill("owner-first, owner-third");
    console.button("Save").click();
    assertThat(page.locator("dialog [role=alert]")).containsText("belongs to owner-first");
    field("Share it").check();
    console.button("Save").click();
    assertThat(page.locator(".facts").first())
        .containsText("owner-first, owner-second, owner-third");

    console.button("New key").click();
    console.call("DELETE", "domains/edited.example?release=true", "");
    console.button("Create key").click();
    assertThat(page.locator("dialog [role=alert]")).containsText("there is no domain");
    page.keyboard().press("Escape");
  }

  @Test
  void a_node_without_a_call_says_so() {
    page.route(
        "**/v1/admin/domains",
        route ->
            route.fulfill(
                new Route.FulfillOptions()
                    .setStatus(404)
                    .setBody("{\"detail\":\"unknown path; /v1/openapi.json lists all calls\"}")));
    page.navigate(page.url().replaceAll("#.*", "#/domains"));
    assertThat(page.locator("main")).containsText("Not available on this node");
    page.unroute("**/v1/admin/domains");
  }

  @Test
  void the_cluster_document_is_checked_while_it_is_written() throws Exception {
    console.show("settings/document");
    Locator editor =
        page.getByLabel("Cluster document", new Page.GetByLabelOptions().setExact(true));
    String before = editor.inputValue();
    String changes =
        "async () => (await (await fetch('/v1/admin/audit?text=apply%20document')).json()).entries.length";
    int earlier = (Integer) page.evaluate(changes);
    editor.press("Control+Home");
    page.keyboard().type("blockl");
    assertThat(page.getByRole(AriaRole.OPTION)).containsText("blocklistPause");
    page.keyboard().press("Enter");
    page.keyboard().type("soon\n");
    assertThat(page.locator(".problem-lines")).containsText("Line 1");
    editor.fill("blocklistPause: 2h\n" + before);
    console.button("Review changes").click();
    assertThat(page.locator(".diff")).containsText("+blocklistPause: 2h");
    field("Reason").fill("shorter pauses");
    console.button("Apply").click();
    assertThat(page.locator("dialog")).hasCount(0);
    console.show("zones");
    page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName("Keep version")).click();
    assertThat(page.getByText("The previous version of the cluster document")).hasCount(0);
    console.show("settings/audit?text=apply%20document");
    // Without the checks of the editor.
    assertThat(page.locator("tbody tr")).hasCount(earlier + 1);
  }
}
