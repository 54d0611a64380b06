package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.ops.cluster.ConsoleDemo;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.torture.faults.CleanupStack;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The questions of a postmaster, answered in the console of the demo with at most three clicks
 * each.
 */
@InTier(Tier.VOLUME)
@Needs(Prerequisite.CHROMIUM)
class ConsoleDemoTest {
  private static final Pattern THOUSANDS = Pattern.compile("[1-9],\\d{3}");

  private final CleanupStack cleanupStack = new CleanupStack();

  @AfterEach
  void stop() throws Exception {
    cleanupStack.close();
  }

  private static Locator link(Page page, String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true))
        .first();
  }

  private static void confirm(Page page, String reason) {
    page.getByLabel("Reason").fill(reason);
    page.keyboard().press("Enter");
    assertThat(page.locator("dialog")).hasCount(0);
  }

  private static void assertIncident(NodeProcess node) {
    assertThat(CommandResult.of(node, "status").text())
        .contains("source 192.0.2.21 paused", "account newsletter: alert");
  }

  private static void awaitDeliveryFrom(String source, ConsoleDemo demo, NodeProcess node)
      throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        source + " delivers to the receiver of the incident",
        () -> {
          demo.sendMail();
          return CommandResult.of(
                  node, "message", "list", "--source", source, "--state", "delivered")
              .text()
              .contains("@bigmail.example");
        });
  }

  @Test
  void a_postmaster_finds_the_causes_and_ends_the_incident() throws Exception {
    ConsoleDemo demo = new ConsoleDemo(false);
    cleanupStack.push(demo::close);
    List<String> progress = new CopyOnWriteArrayList<>();
    demo.start(progress::add);
    String loginLink = demo.loginLink();
    NodeProcess node = demo.cluster().node("n1");
    assertIncident(node);
    assertThat(String.join("\n", progress))
        .containsSubsequence(
            "Starting three nodes",
            "Creating zones",
            "days 1 to 10 of 30",
            "days 21 to 30 of 30",
            "Sending the mail",
            "Checking the incident");
    awaitDeliveryFrom("192.0.2.20", demo, node);
    assertIncident(node);

    ConsoleBrowser console = ConsoleBrowser.open(node);
    cleanupStack.push(console::close);
    console.signIn(loginLink);
    Page page = console.page();
    assertThat(page.locator(".sample")).containsText("Sample data");
    assertThat(page.locator("h1")).containsText("of the mail bounced in the last 24 hours");
    page.locator(".chart summary").click();
    assertThat(page.locator(".chart tbody tr").first()).containsText(THOUSANDS);
    for (String category : List.of("recipient unknown", "mailbox full", "greylisted")) {
      console.show("deliverability?days=30");
      assertThat(page.locator(".finding")).containsText("mx.bigmail.example got worse");
      link(page, category).click();
      assertThat(page.getByLabel("Similar replies")).containsText("@");
      assertThat(page.locator("main .notice:not(.sample)"))
          .containsText("The others are sample figures");
    }

    link(page, "Deliverability").click();
    assertThat(page.locator(".finding")).containsText("mx.bigmail.example got worse");
    page.locator(".finding a").click();
    assertThat(page.locator(".finding")).containsText("192.0.2.21 got worse");
    link(page, "spam content").click();
    assertThat(page.locator("main")).containsText("550 5.7.1 Message rejected as spam");
    page.goBack();
    assertThat(page.locator("h1")).containsText("source paused for a domain");
    Download export = page.waitForDownload(() -> console.button("Export CSV").click());
    assertThat(Files.readAllLines(export.path()))
        .hasSize(5)
        .anyMatch(line -> line.startsWith("192.0.2.21,"));
    console.button("End block").click();
    confirm(page, "delisted");
    awaitDeliveryFrom("192.0.2.21", demo, node);
    assertThat(page.locator("h1")).not().containsText("paused");

    link(page, "Deliverability").click();
    link(page, "Accounts").click();
    assertThat(page.locator(".finding")).containsText("newsletter causes");
    console.button("Bounces").click();
    assertThat(page.locator("tbody th").first()).hasText("newsletter");
    console.button("Bounces").click();
    assertThat(page.locator("tbody th").first()).not().hasText("newsletter");
    page.locator(".finding a").click();
    console.button("Suspend account").click();
    confirm(page, "outdated list");
    assertThat(page.locator("h1")).containsText("suspended");

    page.getByLabel("Find a message").last().fill(ConsoleDemo.RECIPIENT);
    page.keyboard().press("Enter");
    assertThat(page.getByLabel("Messages", new Page.GetByLabelOptions().setExact(true)))
        .containsText("delivered");
    console.button("Search earlier mail in the delivery log").click();
    assertThat(page.getByRole(AriaRole.GROUP, new Page.GetByRoleOptions().setName("Delivery log")))
        .containsText("delivered");

    demo.cluster().node("n3").kill();
    console.show("");
    assertThat(page.locator(".problems li").first()).containsText("Node n3 is down");
    assertThat(page.locator("h1")).containsText("n3 is down. One more failure stops mail");
    console.assertNoProblems();
    assertThat(progress.getLast()).startsWith("Ready");
  }
}
