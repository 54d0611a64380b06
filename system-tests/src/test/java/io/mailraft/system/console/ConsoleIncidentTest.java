package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.CleanupStack;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An operator solves an incident with the web console of a cluster of three nodes. */
@InTier(Tier.ZONES)
@Needs(Prerequisite.CHROMIUM)
class ConsoleIncidentTest {
  private static final String DOMAIN = "provider.example";
  private static final int DELIVERIES = 40;

  private final CleanupStack cleanupStack = new CleanupStack();

  @AfterEach
  void stop() throws Exception {
    cleanupStack.close();
  }

  @Test
  void a_provider_blocks_an_address_and_its_mail_leaves_from_another_one() throws Exception {
    RecordingSink provider = RecordingSink.start(SinkScript.OBEDIENT);
    cleanupStack.push(provider::close);
    provider.script(point ->
        point.stage() == SessionStage.RCPT && provider.name(point).equals("s11.example")
            ? SinkAction.reply(
                "554 5.7.1 Service unavailable; client host blocked using zen.spamhaus.org")
            : SinkAction.PROCEED);
    ZoneRun run =
        ZoneRun.start(
            3,
            """
            zones:
              bulk: { host: 127.0.0.1, port: %1$d, pool: [ { address: 127.0.0.11, name: s11.example } ] }
              spare: { host: 127.0.0.1, port: %1$d, pool: [ { address: 127.0.0.12, name: s12.example, warmup: { perDay: [1000, 2000, 3000] } } ] }
            """
                .formatted(provider.port()));
    cleanupStack.push(run::close);
    run.queue(DOMAIN, DELIVERIES, "X-Sending-Zone: bulk");

    ConsoleBrowser console = ConsoleBrowser.open(run.cluster.node("n2"));
    cleanupStack.push(console::close);
    console.signIn(ConsoleBrowser.loginLink(run.cluster.node("n2")));
    Page page = console.page();
    Locator problem =
        page.locator(".problems li", new Page.LocatorOptions().setHasText("blocks the source"));
    assertThat(problem).containsText("client host blocked");
    console.savePicture("incident-overview");

    Assertions.assertThat(DialogRules.check(console))
        .anyMatch(title -> title.startsWith("End block"));
    problem.getByText(DELIVERIES + " deliveries waiting").click();
    assertThat(page.locator("tbody tr")).hasCount(DELIVERIES);
    page.goBack();
    problem.getByText("Move mail").click();
    assertThat(page.locator("dialog .chip").first()).containsText("Receiver");
    assertThat(page.locator("dialog .chip").last()).hasText("Zone bulk");
    assertThat(page.getByLabel("New zone")).hasValue("");
    assertThat(page.getByLabel("New zone")).not().containsText("bulk");
    page.getByLabel("New zone").selectOption("spare");
    page.getByLabel("Reason").fill("127.0.0.11 is blocked");
    console.button("Preview").click();
    console.savePicture("incident-preview");
    page.getByRole(
            AriaRole.BUTTON,
            new Page.GetByRoleOptions()
                .setName("Move " + DELIVERIES + " deliveries to the zone spare"))
        .click();
    assertThat(page.locator("dialog")).containsText("done");
    page.keyboard().press("Escape");
    Await.until(ClusterRun.TIMEOUT, "all arrived", () -> provider.arrived(DOMAIN) == DELIVERIES);

    console.show("sources/127.0.0.12");
    Locator warmUp = page.locator("tr", new Page.LocatorOptions().setHasText("small receivers"));
    assertThat(warmUp).isVisible();
    Assertions.assertThat(DialogRules.check(console)).contains("Warm-up of 127.0.0.12");
    console.button("Hold 127.0.0.12 at small receivers").click();
    page.getByLabel("Reason").fill("the provider is cautious");
    page.keyboard().press("Enter");
    assertThat(warmUp).containsText("the provider is cautious");
    CommandResult set = run.command("warmup", "set", "127.0.0.12", "--step", "3");
    Assertions.assertThat(set.text()).containsPattern("127.0.0.12 +other +held +3/3 +\\d+ +3000");
    console.show("sources");
    assertThat(warmUp).containsText("3 of 3");
    console.savePicture("incident-warm-up");

    console.show("sources/127.0.0.11");
    console.button("Suspend source").click();
    page.getByLabel("Reason").fill("until the provider removes it");
    page.keyboard().press("Enter");
    assertThat(console.button("Resume source").first()).isVisible();
    console.show("");
    assertThat(page.locator(".headline")).containsText("0 deliveries in the queue");
    console.savePicture("incident-end");
    console.assertNoProblems();
  }
}
