package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import io.mailraft.torture.faults.CleanupStack;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Two admins with the consoles of two nodes. Neither loads a page again. */
@UsesThreeNodes
@Needs(Prerequisite.CHROMIUM)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleOutageTest {
  private static final Pattern CHANGED_KEY = Pattern.compile("blocklistPause");
  private final CleanupStack cleanupStack = new CleanupStack();
  private ClusterRun run;
  private NodeProcess n1;
  private ConsoleBrowser first;
  private ConsoleBrowser second;

  @BeforeAll
  void start() throws Exception {
    run = ClusterRun.reuse("console-outage", 3);
    cleanupStack.push(run::close);
    n1 = run.cluster.node("n1");
    first = signIn(n1);
    second = signIn(run.cluster.node("n2"));
  }

  private ConsoleBrowser signIn(NodeProcess node) {
    ConsoleBrowser console = ConsoleBrowser.open(node);
    cleanupStack.push(console::close);
    console.signIn(ConsoleBrowser.loginLink(node));
    return console;
  }

  @AfterAll
  void stop() throws Exception {
    cleanupStack.close();
  }

  @AfterEach
  void noScriptHasFailed() {
    first.assertNoProblems();
    second.assertNoProblems();
  }

  private void send(long seed) throws Exception {
    try (LoadClient load = run.load(3, seed)) {
      assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
    }
  }

  private static void confirm(ConsoleBrowser console, String reason) {
    console.page().locator("dialog").getByLabel("Reason").fill(reason);
    console.page().keyboard().press("Enter");
  }

  @Test
  @Order(1)
  void a_suspension_is_the_headline_of_the_other_admin_and_of_the_command() throws Exception {
    send(1);
    Locator headline = second.page().locator(".headline");
    assertThat(headline).containsText("Mail is flowing");
    first.show("zones/default");
    first.button("Suspend zone").click();
    confirm(first, "wrong prices");
    assertThat(first.page().locator("h1")).containsText("suspended");
    send(2);
    assertThat(headline.locator("h1"))
        .hasText("No mail is leaving. Delivery is suspended for zone default");
    assertThat(CommandResult.of(n1, "status").text())
        .startsWith("No mail is leaving: Delivery is suspended for zone default\n");

    // The card disappears behind the dialog, which must neither close nor suspend the zone again.
    second.button("Resume zone").click();
    first.button("Resume zone").first().click();
    confirm(first, "corrected");
    assertThat(headline).containsText("Mail is flowing");
    assertThat(second.page().locator("dialog h2")).hasText("Resume zone default");
    confirm(second, "corrected, too");
    assertThat(second.page().locator("dialog")).containsText("Nothing was changed");
    second.button("Done").click();
    run.settle();
  }

  @Test
  @Order(2)
  void a_roll_back_stays_and_the_other_admin_sees_it() throws Exception {
    String before = run.document();
    String version = before.lines().findFirst().orElseThrow().replace("version: ", "");
    first.show("settings/document");
    second.show("settings/document");
    run.apply(before + "blocklistPause: 3h\n");
    Locator editor = second.page().locator("textarea");
    assertThat(editor).hasValue(CHANGED_KEY);

    first.button("Roll back to version " + version).click();
    assertThat(first.page().locator("dialog h2")).hasText("Roll back to version " + version);
    assertThat(first.page().locator(".diff")).containsText("-blocklistPause: 3h");
    confirm(first, "too long");
    assertThat(editor).not().hasValue(CHANGED_KEY);
    assertThat(second.page().locator("tbody tr").first()).containsText("too long");
    assertThat(second.page().locator("tbody tr").first()).containsText("current");
    assertThat(run.cluster.status(n1).getConfirmUntilMillis()).isZero();
  }

  @Test
  @Order(3)
  void the_end_of_a_session_closes_the_dialog_and_a_link_signs_in_again() {
    first.show("zones/default");
    first.button("Suspend zone").click();
    CommandResult.expect(0, n1, "console", "logout", "--all");
    assertThat(first.page().getByRole(AriaRole.ALERT)).containsText("Your session has ended");
    assertThat(first.page().locator("dialog")).hasCount(0);
    first.signIn(ConsoleBrowser.loginLink(n1));
    assertThat(first.page().locator("h1")).containsText("Zone default");

    assertThat(second.page().getByRole(AriaRole.ALERT)).containsText("Your session has ended");
    second.page().navigate(ConsoleBrowser.loginLink(run.cluster.node("n2")).strip());
    assertThat(second.page().locator(".headline")).containsText("Mail is flowing");
  }

  @Test
  @Order(4)
  void a_killed_node_and_a_lost_majority_are_the_headlines() throws Exception {
    first.show("");
    second.show("");
    run.cluster.node("n2").kill();
    Page dead = second.page();
    assertThat(dead.locator(".banner")).containsText("This node does not answer");
    assertThat(dead.locator("main > .old h1")).hasText("It is not known whether mail flows");
    assertThat(dead.locator("[aria-labelledby=nodes] .state"))
        .hasText(new String[] {"unknown", "unknown", "unknown"});
    second.savePicture("killed-node");
    Locator headline = first.page().locator("h1");
    assertThat(headline).containsText("Node n2 is down");

    run.cluster.node("n3").kill();
    assertThat(headline).containsText("No mail is leaving. The nodes have no majority");
    assertThat(first.page().locator(".banner")).containsText("can be outdated");
    first.savePicture("no-majority");
    first.show("zones/default");
    first.button("Suspend zone").click();
    confirm(first, "without a majority");
    assertThat(first.page().locator("dialog [role=alert]")).containsText("nothing was changed");
    first.page().keyboard().press("Escape");

    run.cluster.startAll(ClusterRun.TIMEOUT);
    assertThat(dead.locator(".banner, .old")).hasCount(0);
    assertThat(first.page().locator(".banner, .old")).hasCount(0);
  }
}
