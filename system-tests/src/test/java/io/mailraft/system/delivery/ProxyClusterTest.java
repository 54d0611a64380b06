package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.testkit.ProxyProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that send through two proxies. A deferred delivery would wait for minutes. */
@InTier(Tier.SICK_NODES)
@Needs({Prerequisite.HAPROXY, Prerequisite.SOCKS_PROXIES})
class ProxyClusterTest {
  private static final String OF_HAPROXY = "127.0.0.31";
  private static final String OF_SOCKS = "127.0.0.32";
  private static final String HASHED_TO_HAPROXY = "silent.example";
  private static final String PASSWORD = "Tr0ub4dor";
  private static final int DELIVERIES = 20;

  @TempDir private Path directory;

  @Test
  void i14_addresses_of_proxies_outlive_a_node_and_mail_outlives_a_proxy() throws Exception {
    try (RecordingSink sink = RecordingSink.start(SinkScript.OBEDIENT);
        ProxyProcess haproxy =
            ProxyProcess.haproxy(directory, OF_HAPROXY, sink.port(), "127.0.0.0/24");
        ProxyProcess socks = ProxyProcess.microsocks("127.0.0.1", OF_SOCKS, "ann", PASSWORD);
        ZoneRun run =
            ZoneRun.start(3, "zones: { default: { host: 127.0.0.1, port: ${port} } }\n", "", "")) {
      NodeProcess n1 = run.cluster.nodes().getFirst();
      String document =
          """
          zones:
            spare: { host: 127.0.0.1, port: ${port} }
            default:
              host: 127.0.0.1
              port: %d
              connections: 6
              poolHash: recipient_domain
              pool:
                - { address: %s, name: a.example, proxy: { haproxy: "%s" } }
                - { address: %s, name: b.example, proxy: { socks5: "%s", auth: { user: ann, secret: proxy } } }
          """
              .formatted(sink.port(), OF_HAPROXY, haproxy.server(), OF_SOCKS, socks.server());
      assertThat(run.apply(document).text()).contains("pool[1].proxy.auth.secret");
      // As an editor of Windows saves it.
      Path secret = Files.writeString(directory.resolve("secret"), "\uFEFF" + PASSWORD + "\r\n");
      CommandResult.expect(0, n1, "secret", "set", "proxy", "-f", secret.toString());
      CommandResult applied = run.apply(document);
      assertThat(applied.status()).as(applied.text()).isZero();
      Await.until(
          ClusterRun.TIMEOUT,
          "all nodes serve the pool",
          () -> run.connections(n1, "default").equals(Map.of("n1", 2, "n2", 2, "n3", 2)));

      CommandResult.expect(0, n1, "suspend", "--source", OF_HAPROXY, "--reason", "test");
      assertThat(
              CommandResult.expect(0, n1, "probe", "x@probe.example", "--from", "s@sender.example"))
          .contains(OF_SOCKS);
      CommandResult.expect(0, n1, "resume", "--source", OF_HAPROXY, "--reason", "test");

      haproxy.freeze();
      run.queue(HASHED_TO_HAPROXY, DELIVERIES);
      awaitMail(sink, HASHED_TO_HAPROXY, "one proxy hangs");
      assertThat(sink.sources(HASHED_TO_HAPROXY)).containsOnlyKeys(OF_SOCKS);
      awaitText(run, "HAProxy " + haproxy.server() + " has failed", "status");

      haproxy.kill();
      socks.kill();
      run.queue("waiting.example", DELIVERIES);
      String id = run.lastId;
      for (NodeProcess node : run.cluster.nodes()) {
        awaitText(run, node.id() + ": proxy failed", "why", id, "1");
      }
      assertThat(run.command("top", "--once").text())
          .contains("proxy-failed")
          .doesNotContain("refuses mail", "cannot be reached", "Automatic action");
      haproxy.restart();
      awaitMail(sink, "waiting.example", "a proxy is back");
      awaitText(run, id, "message", "list", "--state", "delivered", "--source", OF_HAPROXY);

      assertThat(Files.readString(n1.errorLog()) + Files.readString(n1.outputLog()))
          .doesNotContain(PASSWORD);
      n1.kill();
      run.queue("after.example", DELIVERIES);
      awaitMail(sink, "after.example", "a node is killed");
      assertThat(sink.sources("after.example")).containsOnlyKeys(OF_HAPROXY);

      String rule =
          "    receivers: { default: { automation: [{ when: unserved, after: 1s, do: change_zone, zone: spare }] } }\n";
      applied = run.apply(document + rule, "--force");
      assertThat(applied.status()).as(applied.text()).isZero();
      haproxy.kill();
      run.queue("moved.example", DELIVERIES);
      Await.until(
          ClusterRun.TIMEOUT,
          "mail in the other zone",
          () -> run.arrived("moved.example") >= DELIVERIES);
    }
  }

  private static void awaitText(ZoneRun run, String text, String... command) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        command[0] + " shows " + text,
        () -> run.command(command).text().contains(text));
  }

  private static void awaitMail(RecordingSink sink, String domain, String state) throws Exception {
    long begin = System.nanoTime();
    Await.until(ClusterRun.TIMEOUT, "mail for " + domain, () -> sink.arrived(domain) >= DELIVERIES);
    System.out.printf(
        "%s: mail has arrived after %.1f s%n", state, (System.nanoTime() - begin) / 1e9);
  }
}
