package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DrainNodeRequest;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader of two nodes loses its majority, because the other node is frozen. */
@InTier(Tier.SICK_NODES)
@RunsAlone
class CutOffNodeTest {
  private static final Pattern KEY = Pattern.compile("HTTP Bearer +(\\S+)");
  private static final String UNKNOWN_ID = "00".repeat(9);
  private static final String WARNING = "warning: the data of this node can be outdated";
  private static final List<String> READS =
      List.of(
          "/v1/suppressions/bob@example.net",
          "/suppressionlist",
          "/v1/admin/status",
          "/v1/admin/accounts/nobody");

  @TempDir Path directory;
  private String authorization = "";

  @Test
  void i14_a_node_without_a_majority_confirms_nothing_and_marks_its_reads() throws Exception {
    try (ClusterRun run = ClusterRun.start("cut-off", 2, SinkScript.OBEDIENT, options -> options)) {
      NodeProcess node = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      NodeProcess other = run.cluster.node(node.id().equals("n1") ? "n2" : "n1");
      Matcher key =
          KEY.matcher(
              CommandResult.expect(
                  0, node, "account", "add", "ann", "--generate", "--role", "admin"));
      assertThat(key.find()).isTrue();
      authorization = "Bearer " + key.group(1);
      Path document = Files.writeString(directory.resolve("document.yaml"), run.document());
      try (HttpCalls http = new HttpCalls(node)) {
        for (String path : READS) {
          assertThat(call(http, "GET " + path).outdated()).as(path).isEmpty();
        }
        other.pause();
        long cutNanos = System.nanoTime();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
          Future<?> changes = threads.submit(() -> assertChangesFail(node, http, document));
          Await.until(
              ClusterRun.TIMEOUT,
              "reads are marked",
              () ->
                  changes.isDone()
                      || CommandResult.of(node, "suppression", "list").text().contains(WARNING));
          System.err.printf(
              "reads marked after %d ms%n", (System.nanoTime() - cutNanos) / 1_000_000);
          changes.get();
        }
        assertReadsAreMarked(node, http);
        assertTimeoutOfChangeWarns(other);
        assertThat(CommandResult.expect(0, node, "backup", "--queue", "--force", file("forced")))
            .contains("the backup can lack confirmed changes");
      } finally {
        other.resume();
      }

      Await.until(
          ClusterRun.TIMEOUT,
          "reads are not marked any more",
          () -> !CommandResult.of(node, "suppression", "list").text().contains(WARNING));
      assertThat(CommandResult.expect(0, node, "backup", "--queue", "--force", file("current")))
          .doesNotContain("forced");
    }
  }

  private String file(String name) {
    return directory.resolve(name).toString();
  }

  /** Makes changes for which the data of the node has nothing to write, all at the same time. */
  private boolean assertChangesFail(NodeProcess node, HttpCalls http, Path document)
      throws Exception {
    Map<String, Future<CommandResult>> commands = new LinkedHashMap<>();
    Map<String, Future<Answer>> calls = new LinkedHashMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (String command :
          List.of(
              "node undrain n1",
              "resume --domain example.net --reason test",
              "config apply -f " + document,
              "config confirm",
              "suppression remove bob@example.net",
              "account remove nobody",
              "dkim remove example.com none",
              "secret remove none",
              "webhook retry none",
              "shard increase --to 1",
              "message hold " + UNKNOWN_ID + " --reason test",
              "backup " + file("refused"))) {
        String[] words = command.split(" ");
        commands.put(command, threads.submit(() -> CommandResult.of(node, words)));
      }
      for (String call :
          List.of(
              "DELETE /v1/suppressions/bob@example.net",
              "DELETE /v1/messages/" + UNKNOWN_ID,
              "DELETE /message/" + UNKNOWN_ID + "/001",
              "POST /resend/emails/" + UNKNOWN_ID + "/cancel",
              "DELETE /v1/admin/accounts/nobody")) {
        calls.put(call, threads.submit(() -> call(http, call)));
      }
    }
    SoftAssertions softly = new SoftAssertions();
    for (Map.Entry<String, Future<CommandResult>> command : commands.entrySet()) {
      CommandResult result = command.getValue().get();
      softly.assertThat(result.status()).as("%s: %s", command.getKey(), result).isEqualTo(3);
      softly.assertThat(result.text()).as(command.getKey()).contains("no majority");
    }
    for (Map.Entry<String, Future<Answer>> call : calls.entrySet()) {
      Answer answer = call.getValue().get();
      softly.assertThat(answer.status()).as("%s: %s", call.getKey(), answer).isEqualTo(503);
    }
    softly.assertThat(Path.of(file("refused"))).doesNotExist();
    softly.assertAll();
    return true;
  }

  private void assertReadsAreMarked(NodeProcess node, HttpCalls http) throws Exception {
    assertThat(CommandResult.expect(0, node, "config", "get")).contains(WARNING);
    assertThat(CommandResult.expect(1, node, "account", "show", "nobody")).contains(WARNING);
    assertThat(CommandResult.expect(1, node, "status")).contains(WARNING);
    // At first, the node cannot tell a frozen peer from an ordinary election.
    Await.until(
        ClusterRun.TIMEOUT,
        "status names the remedy",
        () -> CommandResult.expect(1, node, "status").contains("mailraft node recover"));
    for (String path : READS) {
      assertThat(call(http, "GET " + path).outdated()).as(path).isNotEmpty();
    }
    assertThat(call(http, "GET /v1/admin/status").text("outdated")).isNotEmpty();
  }

  private static void assertTimeoutOfChangeWarns(NodeProcess frozen) {
    Duration timeout = Duration.ofSeconds(1);
    DrainNodeRequest drain = DrainNodeRequest.newBuilder().setNode("n9").build();
    StatusRequest status = StatusRequest.getDefaultInstance();
    try (AdminClient admin = frozen.adminClient()) {
      assertThatThrownBy(() -> admin.call(NodesGrpc.getDrainMethod(), drain, timeout))
          .hasMessageContaining("the change can still take effect");
      assertThatThrownBy(() -> admin.call(ClusterGrpc.getStatusMethod(), status, timeout))
          .hasMessageEndingWith("within 1 s");
    }
  }

  private Answer call(HttpCalls http, String call) throws Exception {
    int space = call.indexOf(' ');
    return http.send(
        call.substring(0, space),
        call.substring(space + 1),
        BodyPublishers.noBody(),
        "Authorization",
        authorization);
  }
}
