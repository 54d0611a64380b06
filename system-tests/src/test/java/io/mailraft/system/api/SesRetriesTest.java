package io.mailraft.system.api;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import io.mailraft.testkit.LoopbackNamespace;
import java.io.BufferedReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The SDK of AWS for JavaScript sends with its default retries while the leader is killed.
 *
 * <p>The sink defers all mail until the last request, because claims of a killed node could be
 * delivered twice (I6), which this test does not check.
 */
@UsesThreeNodes
@Needs({Prerequisite.AWS_SDK, Prerequisite.NETWORK_NAMESPACES, Prerequisite.PYTHON})
class SesRetriesTest {
  private static final int MESSAGES = 120;

  /**
   * A load balancer spreads the requests over the nodes. It also drops some responses, so that each
   * run has retries of accepted mail. Prints a line for each message.
   */
  private static final String CLIENT =
      """
      const net = require("node:net");
      const { MESSAGES, PORTS } = process.env;
      const ports = JSON.parse(PORTS);
      let connections = 0;
      function forward(client, number) {
        const node = net.connect(ports[number % ports.length], "127.0.0.1");
        let request = "";
        client.on("data", (data) => { request += data; node.write(data); });
        node.on("data", (data) => {
          if (number % 5 === 0 && request.includes("attempt=1;")) client.destroy();
          else client.write(data);
        });
        // The relay of the namespace accepts connections for a dead node, and closes them.
        node.on("end", () => node.bytesRead === 0 && ports.includes(node.remotePort) && ports.splice(ports.indexOf(node.remotePort), 1));
        node.on("close", () => client.end()).on("error", () => client.destroy());
        client.on("close", () => node.destroy()).on("error", () => node.destroy());
      }
      const balancer = net.createServer((client) => forward(client, connections++)).listen(0, "127.0.0.1", async () => {
        const settings = () => ({ endpoint: `http://127.0.0.1:${balancer.address().port}`, requestHandler: { httpAgent: { keepAlive: false } } });
        const v1 = new (require("@aws-sdk/client-ses").SES)(settings());
        const v2 = new (require("@aws-sdk/client-sesv2").SESv2)(settings());
        const Message = { Subject: { Data: "Hello" }, Body: { Text: { Data: "Hello" } } };
        let next = 0;
        await Promise.all(Array.from({ length: 12 }, async () => {
          while (next < MESSAGES) {
            const Destination = { ToAddresses: [`r${next}@ses.later.example`] };
            const { $metadata } = await (next++ % 2
              ? v1.sendEmail({ Source: "shop@example.com", Destination, Message })
              : v2.sendEmail({ FromEmailAddress: "shop@example.com", Destination, Content: { Simple: Message } }));
            console.log(`attempts=${$metadata.attempts}`);
          }
        }));
        balancer.close();
      });
      """;

  private final AtomicBoolean defersMail = new AtomicBoolean(true);
  private final Queue<String> recipients = new ConcurrentLinkedQueue<>();

  @Test
  void i2_retries_of_the_sdk_send_nothing_twice_although_the_leader_is_killed() throws Exception {
    try (ClusterRun run =
        ClusterRun.reuse(
            "ses-retries",
            3,
            point ->
                point.stage() == SessionStage.RCPT && defersMail.get()
                    ? SinkAction.reply("451 4.3.2 Not now")
                    : SinkAction.PROCEED,
            message -> recipients.addAll(message.recipients()))) {
      NodeProcess follower = run.follower();
      CommandResult.expect(0, follower, "account", "add", "ses-retries", "--generate");

      List<String> lines = sendAndKillLeader(run);

      assertThat(lines).hasSize(MESSAGES).contains("attempts=2");
      defersMail.set(false);
      run.cluster.startAll(TIMEOUT);
      Await.until(
          TIMEOUT,
          "all messages have arrived",
          () -> {
            var _ = CommandResult.of(follower, "message", "retry", "--reason", "test", "--yes");
            return recipients.size() >= MESSAGES;
          });
      run.cluster.awaitDrained(TIMEOUT);
      assertThat(recipients)
          .containsExactlyInAnyOrderElementsOf(
              IntStream.range(0, MESSAGES).mapToObj("r%d@ses.later.example"::formatted).toList());
      CommandResult.expect(0, follower, "account", "remove", "ses-retries");
    }
  }

  private static List<String> sendAndKillLeader(ClusterRun run) throws Exception {
    NodeProcess leader = run.leader();
    JsonNode key =
        new ObjectMapper()
            .readTree(
                CommandResult.expect(
                    0,
                    leader,
                    "account",
                    "key",
                    "add",
                    "ses-retries",
                    "--ses",
                    "--output",
                    "json"));
    List<Integer> ports = run.cluster.nodes().stream().map(node -> node.http().getPort()).toList();
    try (LoopbackNamespace namespace = LoopbackNamespace.create(ports, List.of())) {
      ProcessBuilder builder = namespace.command("node", "-e", CLIENT).redirectErrorStream(true);
      builder.environment().put("AWS_ACCESS_KEY_ID", key.get("key").get("id").asText());
      builder.environment().put("AWS_SECRET_ACCESS_KEY", key.get("secret").asText());
      builder.environment().put("AWS_REGION", "eu-west-1");
      builder.environment().put("MESSAGES", String.valueOf(MESSAGES));
      builder.environment().put("PORTS", ports.toString());
      Process client = builder.start();
      try (BufferedReader output = client.inputReader()) {
        List<String> lines = new ArrayList<>();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
          lines.add(line);
          if (lines.size() == MESSAGES / 3) {
            leader.kill();
          }
        }
        assertThat(client.waitFor()).as(String.join("\n", lines)).isZero();
        return lines;
      } finally {
        client.destroyForcibly();
      }
    }
  }
}
