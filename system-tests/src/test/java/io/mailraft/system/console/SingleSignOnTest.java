package io.mailraft.system.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.torture.faults.CleanupStack;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Single sign-on in a browser, with the provider of the npm package oidc-provider. */
@Needs({Prerequisite.CHROMIUM, Prerequisite.OIDC_PROVIDER})
class SingleSignOnTest {
  private final CleanupStack cleanupStack = new CleanupStack();

  @AfterEach
  void stop() throws Exception {
    cleanupStack.close();
  }

  private Process startProvider(int port, String callback) throws Exception {
    Path script = Path.of(Objects.requireNonNull(getClass().getResource("provider.mjs")).toURI());
    Process provider =
        new ProcessBuilder("node", script.toString(), String.valueOf(port), callback)
            .redirectErrorStream(true)
            .start();
    cleanupStack.push(provider::destroyForcibly);
    assertThat(provider.inputReader().lines().anyMatch("listening"::equals))
        .as("the provider listens")
        .isTrue();
    return provider;
  }

  private static void signIn(Page page, String user) {
    page.context().clearCookies();
    page.getByText("Continue with single sign-on").click();
    page.locator("[name=login]").fill(user);
    page.locator("[name=password]").fill("any");
    page.locator("[type=submit]").click();
    page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName("Continue")).click();
  }

  @Test
  void i12_groups_give_roles_and_sessions_can_be_ended() throws Exception {
    ClusterRun run = ClusterRun.start("single sign-on", 1);
    cleanupStack.push(run::close);
    NodeProcess node = run.cluster.node("n1");
    String url = "http://127.0.0.1:" + node.http().getPort();
    int port = FreePorts.free(1).getFirst();
    Process provider = startProvider(port, url + "/console/oidc/callback");
    String key;
    try (AdminClient admin = node.adminClient()) {
      admin.call(
          SecretsGrpc.getSetSecretMethod(),
          SetSecretRequest.newBuilder()
              .setName("console")
              .setValue(ByteString.copyFromUtf8("secret of the test"))
              .build(),
          ClusterRun.TIMEOUT);
      AccountInfo.Builder bob = AccountInfo.newBuilder().setName("bob").addRoles(Role.ADMIN);
      admin.call(
          AccountsGrpc.getSetAccountMethod(),
          SetAccountRequest.newBuilder().setAccount(bob).build(),
          ClusterRun.TIMEOUT);
      key =
          admin
              .call(
                  AccountsGrpc.getAddKeyMethod(),
                  AddKeyRequest.newBuilder()
                      .setAccount("bob")
                      .setName("test")
                      .addRoles(Role.READ)
                      .build(),
                  ClusterRun.TIMEOUT)
              .getSecret();
    }
    String document =
        """
        zones: { default: {} }
        console:
          passwords: false
          oidc: { issuer: "http://localhost:%d", clientId: mailraft, secret: console, url: "%s", roles: { operate: [postmasters] } }
        """
            .formatted(port, url);
    run.apply(document);
    ConsoleBrowser console = ConsoleBrowser.open(node);
    cleanupStack.push(console::close);
    Page page = console.page();
    // The pages of the provider would load a font from the Internet.
    page.route(address -> address.startsWith("https://"), Route::abort);
    Locator main = page.locator("main");
    assertThat(main).containsText("Continue with single sign-on");
    assertThat(page.getByLabel("Password")).hasCount(0);
    console.savePicture("sign-in");
    try (HttpCalls http = new HttpCalls(node)) {
      assertThat(
              http.send(
                      "POST",
                      "/v1/session",
                      BodyPublishers.noBody(),
                      "Authorization",
                      "Bearer " + key)
                  .body())
          .contains("passwords are switched off");
    }

    signIn(page, "eve");
    assertThat(main).containsText("None of your groups has a role");
    page.navigate(url + "/console/oidc/callback?code=stolen&state=" + "a".repeat(43));
    assertThat(main).containsText("was begun in another browser");

    signIn(page, "ann");
    assertThat(page.locator(".user")).hasText("ann@example.com");
    console.call("POST", "suspensions", "{'target': {'domain': 'example.org'}, 'reason': 'test'}");
    console.show("accounts");
    assertThat(main).containsText("need the role admin");
    String session =
        CommandResult.expect(0, node, "console", "sessions")
            .lines()
            .filter(line -> line.contains("single sign-on"))
            .findFirst()
            .orElseThrow();
    CommandResult.expect(
        0, node, "console", "logout", "--session", session.substring(0, session.indexOf(' ')));
    page.reload();
    assertThat(main).containsText("Continue with single sign-on");
    assertThat(CommandResult.expect(0, node, "audit", "--account", "ann@example.com: sso"))
        .contains("suspend", "subject ann");

    signIn(page, "ann");
    assertThat(page.locator(".user")).hasText("ann@example.com");
    run.apply(document.replace("postmasters", "others"));
    Await.until(
        ClusterRun.TIMEOUT,
        "the session has no role",
        () -> !CommandResult.expect(0, node, "console", "sessions").contains("ann"));

    provider.destroyForcibly().waitFor();
    run.apply(document.replace("localhost", "127.0.0.1"));
    page.reload();
    page.getByText("Continue with single sign-on").click();
    assertThat(main).containsText("Single sign-on does not work at present");
    console.signIn(ConsoleBrowser.loginLink(node));
  }
}
