package io.mailraft.system.fault;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.testkit.PebbleProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes behind one name order their certificate from Pebble. */
@InTier(Tier.MEMBERS)
@Needs({Prerequisite.PEBBLE, Prerequisite.OPENSSL})
class AcmeClusterTest {
  private static final String NAME = "mail.example.com";

  /** Ports of the listeners for challenges and for HTTPS. */
  private record Ports(int acme, int https) {}

  private final Map<NodeProcess, Ports> ports = new HashMap<>();

  /** Nodes to which the load balancer forwards. */
  private final Set<NodeProcess> balanced = ConcurrentHashMap.newKeySet();

  private final Set<String> answered = ConcurrentHashMap.newKeySet();
  private final List<String> wrongAnswers = new CopyOnWriteArrayList<>();

  @TempDir Path directory;
  private PebbleProcess pebble;
  private LocalCluster cluster;

  @Test
  void i10_the_cluster_orders_once_also_if_its_leader_dies_at_each_step() throws Exception {
    HttpServer balancer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    balancer.createContext("/", this::askAllNodes);
    balancer.start();
    try (var authority =
            PebbleProcess.start(directory, balancer.getAddress().getPort(), Duration.ofDays(90));
        var nodes = LocalCluster.create(LocalCluster.Options.of(3, FreePorts.free(1).getFirst()))) {
      pebble = authority;
      cluster = nodes;
      pebble.dns().address(NAME, "127.0.0.1");
      cluster.nodes().forEach(node -> pebble.dns().address(node.id() + ".example", "127.0.0.1"));
      start();
      String certificate = awaitNewCertificate("");
      assertThat(answered).containsExactlyInAnyOrder("n1", "n2", "n3");
      assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).isOne();

      // The first step is the only one after which the next leader cannot know the order.
      certificate = renewWhileLeaderDies(PebbleProcess.NEW_ORDER, certificate, 2);
      for (String step :
          List.of(PebbleProcess.CHALLENGE, PebbleProcess.FINALIZE, PebbleProcess.DOWNLOAD)) {
        certificate = renewWhileLeaderDies(step, certificate, 1);
      }
      assertThat(pebble.requests(PebbleProcess.FINALIZE)).isEqualTo(5);
      assertThat(wrongAnswers).isEmpty();

      NodeProcess survivor = cluster.nodes().getFirst();
      assertThat(CommandResult.expect(0, survivor, "certificate", "renew"))
          .contains(NAME, "Pebble Intermediate CA", "consoleListener", "was kept")
          .as("also the names of the nodes that were down during an order")
          .contains("n1.example", "n2.example", "n3.example");

      NodeProcess removed = cluster.node("n3");
      balanced.remove(removed);
      removed.kill();
      cluster.awaitLeader("control", TIMEOUT);
      CommandResult.expect(0, survivor, "node", "remove", "n3", "--force");
      cluster.removeMember(removed);
      assertThat(CommandResult.expect(0, survivor, "certificate", "renew")).contains("n3.example");
      assertThat(CommandResult.expect(0, survivor, "certificate", "renew", "--force"))
          .contains("n2.example")
          .doesNotContain("n3.example");
      String last = served(survivor);
      CommandResult.expect(0, survivor, "node", "rotate-keys");
      for (NodeProcess node : cluster.nodes()) {
        node.kill();
      }
      survivor.start();
      Await.until(
          TIMEOUT, "the certificate without a majority", () -> served(survivor).equals(last));
    } finally {
      balancer.stop(0);
    }
  }

  private void start() throws Exception {
    for (NodeProcess node : cluster.nodes()) {
      List<Integer> free = FreePorts.free(2);
      ports.put(node, new Ports(free.get(0), free.get(1)));
      String settings =
          Files.readString(node.configFile())
              .replace("node: { ", "node: { authorities: '%s', ".formatted(pebble.authority()));
      Files.writeString(
          node.configFile(),
          settings
              + """
              acmeListener: { listen: "127.0.0.1:%d" }
              consoleListener: { listen: "127.0.0.1:%d", tls: { acme: true } }
              """
                  .formatted(free.get(0), free.get(1)));
    }
    cluster.startAll(TIMEOUT);
    balanced.addAll(cluster.nodes());
    NodeProcess first = cluster.nodes().getFirst();
    String document = CommandResult.expect(0, first, "config", "get") + pebble.section(NAME);
    Path file = Files.writeString(directory.resolve("cluster.yaml"), document);
    CommandResult.expect(0, first, "config", "apply", "-f", file.toString());
  }

  /** Kills the leader when Pebble has handled a request, and before its response arrives. */
  private String renewWhileLeaderDies(String step, String previous, int orders) throws Exception {
    NodeProcess leader = cluster.awaitLeader("control", TIMEOUT);
    NodeProcess other = cluster.nodes().stream().filter(node -> node != leader).findFirst().get();
    balanced.remove(leader);
    // Pebble skips the challenge if the account has validated the name before.
    pebble.answerOnce(
        PebbleProcess.ACCOUNT, 403, "", "{\"type\":\"urn:ietf:params:acme:error:unauthorized\"}");
    long ordersBefore = pebble.requests(PebbleProcess.NEW_ORDER);
    CountDownLatch reached = new CountDownLatch(1);
    CompletableFuture<Void> killed = new CompletableFuture<>();
    pebble.beforeResponse(
        step,
        () -> {
          reached.countDown();
          killed.join();
        });
    CompletableFuture<CommandResult> command =
        CompletableFuture.supplyAsync(
            () -> CommandResult.of(other, "certificate", "renew", "--force"));
    assertThat(reached.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as(step).isTrue();
    leader.kill();
    killed.complete(null);

    CommandResult result = command.get();
    assertThat(result.status()).as(result.text()).isZero();
    leader.start();
    cluster.awaitReady(leader, TIMEOUT);
    balanced.add(leader);
    String renewed = awaitNewCertificate(previous);
    assertThat(pebble.requests(PebbleProcess.NEW_ORDER) - ordersBefore).as(step).isEqualTo(orders);
    return renewed;
  }

  /** A load balancer could select any node, so all must give the same answer. */
  private void askAllNodes(HttpExchange exchange) throws IOException {
    Set<String> answers = new HashSet<>();
    for (NodeProcess node : balanced) {
      URI url = URI.create("http://127.0.0.1:" + ports.get(node).acme() + exchange.getRequestURI());
      try (InputStream in = url.toURL().openStream()) {
        answers.add(new String(in.readAllBytes(), UTF_8));
        answered.add(node.id());
      } catch (IOException e) {
        wrongAnswers.add(node.id() + ": " + e);
      }
    }
    try (exchange) {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(String.join(" ", answers).getBytes(UTF_8));
    }
  }

  private String awaitNewCertificate(String previous) throws Exception {
    Set<String> all = new HashSet<>();
    Await.until(
        TIMEOUT,
        "all nodes serve one new certificate",
        () -> {
          all.clear();
          for (NodeProcess node : cluster.nodes()) {
            all.add(served(node));
          }
          return all.size() == 1 && !all.contains("") && !all.contains(previous);
        });
    return all.iterator().next();
  }

  /** Returns the certificate of a node as PEM; empty unless OpenSSL trusts it for the name. */
  private String served(NodeProcess node) throws InterruptedException {
    try {
      Process openssl =
          new ProcessBuilder(
                  "openssl",
                  "s_client",
                  "-connect=127.0.0.1:" + ports.get(node).https(),
                  "-CAfile=" + pebble.root(),
                  "-verify_hostname=" + NAME,
                  "-verify_return_error")
              .redirectErrorStream(true)
              .start();
      openssl.getOutputStream().close();
      String text = new String(openssl.getInputStream().readAllBytes(), UTF_8);
      return openssl.waitFor() == 0
          ? text.substring(text.indexOf("-----BEGIN"), text.indexOf("-----END"))
          : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
