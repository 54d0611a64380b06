package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Commands for the suppression list, and the rights of accounts. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SuppressionTest {
  /** Name and API key in the output of {@code account add --generate}. */
  private static final Pattern LOGIN = Pattern.compile("HTTP Basic +(\\S+)");

  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");
  private static final String LIST = "/v1/suppressions";

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<String> delivered = new CopyOnWriteArrayList<>();
  private final Map<String, String> logins = new HashMap<>();
  private final Path directory;
  private final ClusterRun run;
  private final NodeProcess node;

  SuppressionTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    run =
        ClusterRun.reuse(
            "suppression",
            1,
            SinkScript.OBEDIENT,
            message -> delivered.addAll(message.recipients()));
    node = run.cluster.node("n1");
  }

  @BeforeAll
  void addAccounts() {
    addAccount("shop");
    addAccount("news");
    addAccount("operator", "--role", "read", "--role", "operate");
  }

  private void addAccount(String name, String... options) {
    List<String> words =
        new ArrayList<>(List.of("account", "add", name, "--generate", "--role", "manage"));
    words.addAll(List.of(options));
    Matcher login = LOGIN.matcher(CommandResult.expect(0, node, words.toArray(String[]::new)));
    assertThat(login.find()).isTrue();
    logins.put(name, login.group(1));
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    run.close();
  }

  private String run(int status, String... command) {
    List<String> words = new ArrayList<>(List.of("suppression"));
    words.addAll(List.of(command));
    return CommandResult.expect(status, node, words.toArray(String[]::new));
  }

  private HttpResponse<String> call(String account, String method, String path, String json)
      throws Exception {
    byte[] login = logins.getOrDefault(account, "").getBytes(StandardCharsets.UTF_8);
    return client.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.http().getPort() + path))
            .timeout(ClusterRun.TIMEOUT)
            .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(json))
            .build(),
        BodyHandlers.ofString());
  }

  private String send(String account, String recipient) throws Exception {
    String json = "{\"from\":\"s@s.example\",\"to\":\"" + recipient + "\",\"text\":\"x\"}";
    Matcher id = ID.matcher(call(account, "POST", "/v1/messages", json).body());
    assertThat(id.find()).isTrue();
    return id.group(1);
  }

  private void awaitSuppressed(String account, String id, String... texts) throws Exception {
    String path = "/v1/messages/" + id;
    Await.until(
        ClusterRun.TIMEOUT,
        "suppression of " + id,
        () -> read(account, path).contains("\"state\":\"suppressed\""));
    assertThat(read(account, path)).contains(texts);
  }

  private String read(String account, String path) {
    try {
      return call(account, "GET", path, "").body();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void mail_is_suppressed_with_the_reason_until_the_entry_is_removed() throws Exception {
    run(0, "add", "Ada@Command.Example", "--reason", "asked by phone", "--expire", "90d");
    assertThat(run(0, "show", "ada@command.example")).contains("asked by phone", "@");
    awaitSuppressed("shop", send("shop", "ada@command.example"), "reason: asked by phone");
    assertThat(run(0, "remove", "ada@command.example")).isEqualTo("1 entry removed\n");
    assertThat(run(1, "show", "ada@command.example")).contains("is not suppressed");
    send("shop", "ada@command.example");
    Await.until(ClusterRun.TIMEOUT, "delivery", () -> delivered.contains("ada@command.example"));
  }

  @Test
  void i10_an_exported_list_can_be_imported_after_a_restart() throws Exception {
    Path list =
        Files.writeString(
            directory.resolve("list.csv"),
            """
            address,account,reason,since
            a@file.example,shop,complaint,2026-01-31
            file2.example,*,"closed, for good",
            nobody,,,
            """);
    assertThat(run(1, "import", list.toString(), "--reason", "import"))
        .contains("line 4: 'nobody' is neither an address nor a domain", "2 entries added");
    String exported = run(0, "export");
    assertThat(exported)
        .contains("a@file.example,shop,complaint,import by ", ",2026-01-31T00:00:00Z,,\n")
        .contains("file2.example,*,\"closed, for good\",");
    node.kill();
    run.cluster.startAll(ClusterRun.TIMEOUT);
    assertThat(run(0, "export")).isEqualTo(exported);
    assertThat(run(1, "remove", "--file", list.toString())).contains("2 entries removed");
    Path copy = Files.writeString(directory.resolve("copy.csv"), exported);
    run(0, "import", copy.toString());
    assertThat(run(0, "export")).isEqualTo(exported);
  }

  @Test
  void wrong_arguments_are_refused() throws Exception {
    assertThat(run(1, "add", "not an address")).contains("is neither an address nor a domain");
    assertThat(run(2, "add", "a@b.example", "--expire", "soon")).contains("--expire");
    assertThat(run(1, "remove", "none@command.example", "--output", "json"))
        .isEqualTo("{\"removed\": 0, \"kept\": 0, \"invalid\": 0}\n");
    assertThat(run(2, "remove")).contains("give either addresses or --file");
    assertThat(run(2, "import", directory.resolve("missing").toString()))
        .contains("cannot read", "no such file or directory");
    Path table =
        Files.writeString(directory.resolve("table.csv"), "name,contact\nAda,a@b.example\n");
    assertThat(run(2, "import", table.toString())).contains("must name the columns");
  }

  @Test
  void i12_an_account_sees_and_changes_only_its_own_entries() throws Exception {
    String entry = "{\"address\":\"ada@rights.example\"}";
    assertThat(call("shop", "POST", LIST, entry).body()).contains("\"account\":\"shop\"");
    assertThat(call("news", "GET", LIST + "?address=ada@rights.example", "").body())
        .contains("\"suppressions\":[]");
    assertThat(call("news", "DELETE", LIST + "/ada@rights.example", "").statusCode())
        .isEqualTo(404);
    for (String account : List.of("shop", "*")) {
      String other = "{\"address\":\"ada@rights.example\",\"account\":\"" + account + "\"}";
      assertThat(call("news", "POST", LIST, other).statusCode()).isEqualTo(403);
      assertThat(call("news", "GET", LIST + ".csv?account=" + account, "").statusCode())
          .isEqualTo(403);
    }
    assertThat(call("operator", "GET", LIST + "?address=ada@rights.example", "").body())
        .contains("\"account\":\"shop\"");
    assertThat(run(1, "remove", "ada@rights.example"))
        .startsWith("0 entries removed\nOther entries still apply.")
        .containsPattern("ada@rights.example +shop ");

    awaitSuppressed(
        "shop",
        send("shop", "ada@rights.example"),
        "ada@rights.example is on the suppression list");
    send("news", "ada@rights.example");
    Await.until(ClusterRun.TIMEOUT, "delivery", () -> delivered.contains("ada@rights.example"));
    assertThat(call("operator", "DELETE", LIST + "/ada@rights.example?account=shop", "").body())
        .contains("\"removed\":1");
  }
}
