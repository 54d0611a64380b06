package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tasks in the web console of one node. */
@Needs(Prerequisite.CHROMIUM)
class ConsoleTest extends ConsoleCase {
  private static final Pattern SEARCH_ADDRESS = Pattern.compile("q=");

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

    console.show("messages?q=angry@search.example");
    assertThat(page.locator("main")).containsText("from: is missing");
    assertThat(console.defects()).isEmpty();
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
    console.button("Preview").click();
    assertThat(page.locator("dialog h2")).hasText("Prioritize deliveries as high");
    console.button("Back").click();
    assertThat(field("Reason")).hasValue("ends today");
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
    return submit(
        "{'from': 'shop@example.com', 'to': %s, 'text': 'Hello', 'tags': ['autumn']}"
            .formatted(to));
  }

  private void runOperation() {
    console.button("Preview").click();
    assertThat(page.locator("dialog")).containsText("ready");
    page.locator("dialog button.primary", new Page.LocatorOptions().setHasText("deliveries"))
        .click();
    assertThat(page.locator("dialog")).containsText("done");
    page.keyboard().press("Escape");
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
    console.show(address + "first@late.example");
    console.withLateAnswer(
        call + "nobody",
        () -> console.go(address + "nobody@late.example"),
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
  void a_secret_and_a_failure_are_shown_although_their_dialog_was_closed() {
    console.call("PUT", "accounts/late", "{'account': {'roles': ['SEND']}, 'create': true}");
    console.show("accounts/late");
    Map.of("", "Copy it now", "nonsense", "nonsense")
        .forEach((networks, text) -> {
          console.button("New key").click();
          field("Purpose").fill("shop");
          field("Only these networks").fill(networks);
          console.withLateAnswer(
              "/keys",
              () -> page.keyboard().press("Enter"),
              () -> {
                assertThat(page.locator("dialog")).containsText("Working…");
                page.keyboard().press("Escape");
                assertThat(page.locator("dialog")).hasCount(0);
              });
          assertThat(page.locator("dialog")).containsText(text);
          console.button("Done").click();
        });
  }

  @Test
  void a_search_finds_pasted_texts_is_repeated_and_shows_all_states() throws Exception {
    console.show("messages?q=gone1@states.example");
    assertThat(page.locator("main")).containsText("No message matches");
    String body =
        "{'from': 'shop@example.com', 'subject': 'Meet @ noon', 'text': 'x', 'to': %s}"
            .formatted("['ada@states.example', 'gone1@states.example', 'gone2@states.example']");
    String id = submit(body);
    console.button("Search").click();
    Locator row = page.getByLabel("Messages", exactly()).locator("tbody tr");
    assertThat(row.locator("[data-label=State]")).hasText("1 delivered 2 bounced");
    Locator link = row.locator("th a[href*='%s']".formatted(id)).first();
    for (String text :
        List.of(
            "Meet @ noon",
            "@noon",
            "States.example",
            "<gone2@states.example>",
            "mailto:gone2@states.example",
            "nobody@states.example; gone2@states.example",
            "\u200b\"Doe, Gil\" <gone2@states.example>;\u00a0")) {
      console.show("messages");
      page.getByLabel("Find", exactly()).fill(text);
      page.keyboard().press("Enter");
      assertThat(page).hasURL(SEARCH_ADDRESS);
      assertThat(link).isVisible();
    }
    link.click();
    assertThat(page.locator("#timeline")).hasText("Timeline of gone2@states.example");
    assertThat(page.locator("header.message")).containsText("1 delivered 2 bounced");
  }

  private static Page.GetByLabelOptions exactly() {
    return new Page.GetByLabelOptions().setExact(true);
  }

  /** Submits a message whose JSON has single quotes, and returns its id. */
  private String submit(String json) throws Exception {
    byte[] body = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    return http.post("/v1/messages", HttpCalls.JSON, body).text("id");
  }

  @Test
  void filters_take_values_as_the_pages_show_them() throws Exception {
    String id = send("full@pasted.example");
    console.show("deliveries?message=" + id);
    Map<String, String> values = new LinkedHashMap<>();
    values.put("Category", "Mailbox full");
    values.put("Recipient", "Flo <full@pasted.example> ");
    values.put("Domain", "@Pasted.example");
    values.put("State", "all");
    values.put("Submitted from", "2020-01-31");
    values.put("Submitted before", "2099-01-31 9:30");
    values.put("Newer than", "2 h 5 min");
    values.put("Account", "(none)");
    values.forEach((filter, value) -> {
      page.getByLabel("Filter", exactly()).selectOption(filter);
      page.getByLabel("Value of the filter").fill(value);
      page.keyboard().press("Enter");
      assertThat(page.getByLabel("Remove filter " + filter).first()).isVisible();
      assertThat(page.locator("tbody th")).hasText("full@pasted.example");
    });
    assertThat(page.locator(".filters").first()).containsText("Newer than 125m");

    // The click both applies the typed filter and exports.
    page.getByLabel("Filter", exactly()).selectOption("Tag");
    page.getByLabel("Value of the filter").fill("other");
    assertThat(export()).hasLineCount(1);
    console.call(
        "POST",
        "suppressions",
        "{'entries': [{'address': 'zoe@pasted.example'}, {'address': 'zoe@other.example'}]}");
    console.show("settings/suppressions");
    page.getByLabel("Address or domain").fill("@pasted.example ");
    assertThat(export()).hasLineCount(2).contains("zoe@pasted.example");
    console.show("queue?state=held");
    assertThat(page.locator("main")).containsText("No waiting delivery matches");
  }

  @Test
  void an_import_reports_each_line_that_it_skips() {
    console.show("settings/suppressions?address=imported.example");
    console.button("Import").click();
    String list = "Name;E-Mail\r\nAda;ada@imported.example\r\nBob;bob\r\n";
    field("File")
        .setInputFiles(
            new FilePayload("list.csv", "text/csv", list.getBytes(StandardCharsets.UTF_16)));
    field("Reason").selectOption("complaint");
    page.locator("dialog .primary").click();
    assertThat(page.locator("dialog")).containsText("1 entry added");
    assertThat(page.locator("dialog pre")).containsText("Line 3: 'bob' is neither");
    console.button("Done").click();
    assertThat(page.locator("tbody tr")).containsText("all accounts");
    assertThat(page.locator("tbody tr")).containsText("complaint");
  }

  private String export() throws IOException {
    return Files.readString(
        page.waitForDownload(() -> console.button("Export CSV").click()).path());
  }

  @Test
  void a_scheduled_message_is_held_released_and_sent_now() throws Exception {
    String id =
        submit(
            "{'from': 'shop@example.com', 'to': 'later@example.net', 'text': 'x', 'sendAt': '%s'}"
                .formatted(Instant.now().plusSeconds(3600)));
    console.show("messages/" + id);
    for (String button : List.of("Hold", "Release")) {
      console.button(button).click();
      field("Reason").fill("the customer has asked");
      page.keyboard().press("Enter");
      assertThat(page.locator("dialog")).hasCount(0);
    }
    console.button("Send now").click();
    page.keyboard().press("Enter");
    assertThat(page.locator(".timeline")).containsText("Delivered to");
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
    field("Recipients").fill("1,000/hour, 5000 per day");
    field("Size").fill("2 GiB/day");
    console.button("Save").click();
    assertThat(page.locator("[aria-labelledby=quota]")).containsText("recipients=5000/day");
    console.button("Edit account").click();
    assertThat(page.getByLabel("Weight")).hasValue("3");
    assertThat(page.getByLabel("Default priority")).hasValue("high");
    field("Weight").fill("4");
    console.button("Save").click();
    assertThat(page.locator("dialog")).hasCount(0);
    assertThat(CommandResult.expect(0, node, "account", "list", "--output", "json"))
        .contains("1000/hour", "2GiB/day");
  }

  @Test
  void the_forms_of_an_account_undo_no_change_of_a_colleague() {
    CommandResult.expect(0, node, "account", "add", "--generate", "--role", "admin,send", "stale");
    console.show("accounts/stale");
    console.button("Edit account").click();
    page.getByLabel("Any domain").check();
    console.button("Back").click();
    console.button("Change quota").click();
    assertThat(field("Recipients")).isVisible();
    CommandResult.expect(0, node, "account", "set", "stale", "--role", "send");
    field("Recipients").fill("70/hour");
    console.button("Save").click();
    assertThat(page.locator("[aria-labelledby=quota]")).containsText("recipients=70/hour");

    console.button("Edit account").click();
    assertThat(field("Weight")).isVisible();
    CommandResult.expect(0, node, "account", "set", "stale", "--network", "192.0.2.0/24");
    field("Weight").fill("4");
    console.button("Save").click();
    assertThat(page.locator("dialog")).hasCount(0);

    console.button("Edit account").click();
    assertThat(field("Weight")).isVisible();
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
    field("Do it anyway").check();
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
    page.getByLabel("Or use an account").fill("ann");
    page.getByLabel("Password").fill("wrong horse");
    page.keyboard().press("Enter");
    assertThat(page.getByRole(AriaRole.ALERT)).hasText("The account or the password is wrong.");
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
    console.button("Done").click();
    assertThat(page.locator("h1")).hasText("edited.example");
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
    console.button("Done").click();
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
    page.evaluate("setTimeout(() => location.reload())");
    console.takeProblem("dialog beforeunload: ");
    console.button("Review changes").click();
    assertThat(page.locator(".diff")).containsText("+blocklistPause: 2h");
    assertThat(field("Undo this change")).hasValue("");
    field("Undo this change").selectOption("10m");
    field("Reason").fill("shorter pauses");
    console.button("Apply").click();
    assertThat(page.locator("dialog")).hasCount(0);
    console.show("");
    assertThat(page.locator(".problems")).containsText("to keep it, use “Keep version”");
    page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName("Keep version"))
        .first()
        .click();
    assertThat(page.getByText("unless an admin keeps it")).hasCount(0);
    console.show("settings/audit?text=apply%20document");
    // Without the checks of the editor.
    assertThat(page.locator("tbody tr")).hasCount(earlier + 1);
  }
}
