package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.console.FaultyCalls.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Rules for all pages in the route table of the console, with their dialogs, lists and counts. */
@Needs(Prerequisite.CHROMIUM)
class ConsoleRoutesTest extends ConsoleCase {
  private static final Pattern UNCOUNTED = Pattern.compile("^Waiting deliveries|being counted");
  private static final Pattern DISK_AND_MEMORY =
      Pattern.compile("[1-9][0-9.,]* [MG]iB free of.*heap [1-9]", Pattern.DOTALL);

  private static final String REPLY = "451 4.7.1 <img src=x";
  private static final String SUBJECT = "<img src=x onerror=alert(1)> U+202Egnp.exe";

  /** Calls that are too costly to repeat while nothing changes. */
  private static final Pattern ON_REQUEST = Pattern.compile(".*/(document|check|log/search)");

  /** Longer than the interval of any other call. */
  private static final Duration INTERVAL_MAX = Duration.ofSeconds(45);

  /** Links to lists of deliveries whose text is a number, with that number. */
  private static final String COUNTS =
      """
      Object.fromEntries([...document.querySelectorAll("main a[href^='#/deliveries']")]
        .filter((link) => /^\\d+( |$)/.test(link.textContent.trim()))
        .map((link) => [link.hash.slice(2), parseInt(link.textContent)]))
      """;

  /**
   * Visit of a route.
   *
   * @param address part of the address after {@code #/}
   * @param text text that the page shows only with its data
   */
  private record Visit(String address, String text) {}

  private final Map<String, Visit> visits = new TreeMap<>();
  private String id;

  @BeforeAll
  void listVisits() throws Exception {
    createData();
    id = send("eve@refused.example");
    visits.put("", new Visit("", "Webhook shop fails"));
    visits.put("queue", new Visit("queue", "refused.example"));
    visits.put("deliveries", new Visit("deliveries?domain=refused.example", REPLY));
    visits.put("operations", new Visit("operations", "wrong price"));
    visits.put("messages", new Visit("messages?q=exe", SUBJECT));
    visits.put("messages/*", new Visit("messages/" + id, REPLY));
    visits.put("sending", new Visit("sending", "127.0.0.1:" + sink.port()));
    visits.put("receivers/*", new Visit("receivers/127.0.0.1%3A" + sink.port(), REPLY));
    visits.put("deliverability", new Visit("deliverability?days=1", "127.0.0.1:" + sink.port()));
    visits.put("accounts/*", new Visit("accounts/shop", "shop.example"));
    visits.put("replies", new Visit("replies?days=1", REPLY));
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
  }

  @Test
  void each_route_shows_its_data_without_defects_and_is_accessible() throws Exception {
    for (Visit visit : visits.values()) {
      check(visit);
    }
    console.show("nodes");
    assertThat(page.locator("main")).containsText("One more failure stops mail");
    console.show("nodes/n1");
    assertThat(page.locator(".facts")).containsText(DISK_AND_MEMORY);
    assertThat(page.locator("[aria-labelledby=replicas]")).containsText("leader");
    console.show("messages/" + id);
    assertThat(page.locator("h1")).containsText(SUBJECT);
    assertThat(page.locator(".waiting")).containsText(REPLY);
    console.button("Read header and text").click();
    assertThat(page.locator("pre.content")).containsText("Subject: =?utf-8?B?");
  }

  @Test
  void each_dialog_names_its_object_and_keeps_no_input() throws Exception {
    List<String> titles = new ArrayList<>();
    for (Visit visit : visits.values()) {
      show(console, visit);
      titles.addAll(DialogRules.check(console));
    }
    assertThat(titles).contains("Edit account shop", "Roll back to version 1", "Move deliveries");
  }

  @Test
  void each_page_tells_loading_failed_and_old_data_apart() {
    try (ConsoleBrowser faulty = ConsoleBrowser.open(node)) {
      faulty.signIn(ConsoleBrowser.loginLink(node));
      FaultyCalls calls = new FaultyCalls(faulty.page());
      for (Visit visit : visits.values()) {
        checkFirstLoad(faulty, calls, visit);
        checkUpdates(faulty, calls, visit);
      }

      show(faulty, visits.get(""));
      calls.set(Fault.SILENT, Fault.SILENT);
      faulty
          .page()
          .clock()
          .pauseAt(((Number) faulty.page().evaluate("Date.now()")).longValue() + 2000);
      faulty.page().clock().runFor(8000);
      assertThat(faulty.page().locator(".banner")).containsText("This node does not answer");
      assertThat(faulty.page().locator("main > .old h1")).containsText("It is not known");
      faulty.assertNoProblems();
    }
  }

  private static void checkFirstLoad(ConsoleBrowser faulty, FaultyCalls calls, Visit visit) {
    Locator main = faulty.page().locator("main");
    for (Fault fault : List.of(Fault.SILENT, Fault.FAILED)) {
      faulty.show("nowhere");
      calls.set(Fault.NONE, fault);
      faulty.go(visit.address());
      assertThat(main).not().containsText("No such page");
      if (!calls.paths().isEmpty()) {
        assertThat(main).containsText(fault == Fault.SILENT ? "Loading…" : "seeded failure");
        assertThat(main.locator(".empty").allTextContents()).as(visit.address()).isEmpty();
      }
    }
  }

  private static void checkUpdates(ConsoleBrowser faulty, FaultyCalls calls, Visit visit) {
    faulty.show("nowhere");
    calls.set(Fault.NONE, Fault.NONE);
    show(faulty, visit);
    List<String> repeated =
        calls.paths().stream().filter(path -> !ON_REQUEST.matcher(path).matches()).toList();
    calls.set(Fault.NONE, Fault.FAILED);
    faulty
        .page()
        .waitForCondition(() -> {
          calls.skip(INTERVAL_MAX);
          return calls.paths().containsAll(repeated);
        });
    Locator main = faulty.page().locator("main");
    if (!repeated.isEmpty()) {
      assertThat(main.locator(".result .old").first()).isAttached();
    }
    assertThat(main).containsText(visit.text());
    calls.set(Fault.NONE, Fault.NONE);
    calls.skip(INTERVAL_MAX);
    assertThat(main.locator(".old, [role=alert]")).hasCount(0);
  }

  @Test
  void each_count_leads_to_exactly_its_rows() throws Exception {
    Set<String> addresses = new TreeSet<>();
    visits.values().forEach(visit -> addresses.add(visit.address()));
    console.show("queue");
    for (String by : page.getByLabel("By").locator("option").allTextContents()) {
      addresses.add("queue?by=" + by.toLowerCase(Locale.ROOT));
    }
    Map<Object, Integer> rows = new HashMap<>();
    for (String address : addresses) {
      // Some counts are a few seconds old.
      Await.until(
          ClusterRun.TIMEOUT,
          "the counts of " + address + " are those of their lists",
          () -> {
            console.show(address);
            assertThat(page.getByText(UNCOUNTED)).hasCount(0);
            Map<?, ?> counts = (Map<?, ?>) page.evaluate(COUNTS);
            counts.forEach((list, count) -> {
              if (!count.equals(rows.get(list))) {
                console.show((String) list);
                assertThat(console.defects()).as("%s", list).isEmpty();
                rows.put(list, page.locator("tbody tr").count());
              }
            });
            return rows.entrySet().containsAll(counts.entrySet());
          });
    }
    assertThat(rows)
        .containsEntry("deliveries?source=%28none%29", 1)
        .containsEntry("deliveries?receiver=127.0.0.1", 4)
        .containsEntry("deliveries?account=shop", 0);
  }

  @Test
  void a_filter_that_cannot_be_expressed_is_an_error() {
    for (Visit visit : visits.values()) {
      console.show(visit.address() + (visit.address().contains("?") ? "&" : "?") + "acount=shop");
      assertThat(page.getByRole(AriaRole.ALERT)).containsText("no filter “acount”");
    }
    for (String filter :
        console.withModule("selection.js", "({ FILTERS }) => [...FILTERS.keys()]")) {
      console.show("deliveries?zone=default&" + filter + "=");
      assertThat(page.getByRole(AriaRole.ALERT))
          .containsText("The filter " + filter + " has no value.");
      assertThat(page.locator("tbody tr, [aria-haspopup]:enabled")).hasCount(0);
    }
    console.show("messages?state=refused&account=shop");
    assertThat(page.getByRole(AriaRole.ALERT)).containsText("Remove the other filters");
  }

  private static void show(ConsoleBrowser browser, Visit visit) {
    browser.show(visit.address());
    assertThat(browser.page().locator("main")).containsText(visit.text());
  }

  /** Creates an entry for each list of the console. */
  private void createData() throws Exception {
    send("one@refused.example&to=two@example.net");
    CommandResult.expect(0, node, "config", "apply", "--patch", "blocklistPause: 3h");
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
    send("waits@example.org");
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
          add("p", { textContent: "to keep it, run mailraft config confirm" });
          add("a", { href: "#/settings/missing" });
        }
        """);
    List<String> defects = console.defects();
    page.evaluate("document.querySelectorAll('.seeded').forEach((element) => element.remove())");
    assertThat(String.join("\n", defects))
        .contains("undefined", "[object Object]", "NaN", "failed call", "settings/missing")
        .contains("command: to keep it");
  }

  private void check(Visit visit) throws Exception {
    String path = visit.address();
    console.show(path);
    console.assertNoProblems();
    assertThat(page.locator("main")).containsText(visit.text());
    assertThat(console.defects()).as(path).isEmpty();
    assertThat(page.locator("[src=x]")).hasCount(0);
    String name = path.isEmpty() ? "overview" : path.replaceAll("[^A-Za-z0-9]+", "-");
    console.setTheme(ColorScheme.LIGHT);
    assertThat(console.accessibilityProblems("html", "")).as(name).isEmpty();
    console.savePicture(name);
    console.setTheme(ColorScheme.DARK);
    assertThat(console.accessibilityProblems("html", "color-contrast"))
        .as("%s, dark", name)
        .isEmpty();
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
}
