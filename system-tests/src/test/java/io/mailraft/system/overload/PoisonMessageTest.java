package io.mailraft.system.overload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.ops.cluster.VerifyStateCommand;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.testkit.PluginJar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Nodes with a plugin that crashes or stalls them for some addresses. */
@InTier(Tier.SICK_NODES)
class PoisonMessageTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** The first part of the sender or recipient selects the fault. It lasts while a file exists. */
  @SuppressWarnings("InlineFormatString") // The source of a class is too long for a call.
  private static final String PLUGIN =
      """
      import io.mailraft.plugin.*;
      import java.nio.file.*;
      import java.util.*;

      public class Faults implements Plugin, AttemptHook {
        static final Path DIRECTORY = Path.of("%s");
        static final List<byte[]> KEPT = new ArrayList<>();

        static boolean isArmed() { return DIRECTORY.resolve("armed").toFile().exists(); }

        static void spin() { while (isArmed()) { for (int i = 0; i < 1000; i++) { Thread.onSpinWait(); } } }

        // A virtual thread keeps its carrier while it initializes a class.
        static class Blocker {
          static { while (isArmed()) { java.util.concurrent.locks.LockSupport.parkNanos(20_000_000); } }
        }

        public Decision attempt(DeliveryAttempt attempt) throws Exception {
          String address = attempt.sender().startsWith("good@") ? attempt.recipient() : attempt.sender();
          String fault = address.substring(0, address.indexOf('@'));
          Path only = DIRECTORY.resolve("only");
          boolean spared = Files.exists(only) && !Files.readString(only).equals("" + ProcessHandle.current().pid());
          if (!isArmed() || spared || fault.startsWith("to")) {
            return Decision.CONTINUE;
          }
          Path calls = DIRECTORY.resolve(fault + ".calls");
          Files.write(calls, new byte[1], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
          switch (fault) {
            case "halt" -> Runtime.getRuntime().halt(1);
            case "spin" -> spin();
            case "slow" -> Thread.sleep(1500);
            case "wait" -> { while (isArmed()) { Thread.sleep(20); } }
            case "carriers" -> {
              for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
                Thread.ofVirtual().start(Faults::spin);
              }
              while (isArmed()) { Thread.sleep(20); }
            }
            case "blocked" -> {
              for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
                Thread.ofVirtual().start(() -> new Blocker());
              }
              while (isArmed()) { Thread.sleep(20); }
            }
            case "crash" -> {
              Thread.sleep(200); // The hook of the slow message runs by now.
              switch ((int) Files.size(calls)) {
                case 1 -> System.exit(0);
                case 2 -> { while (true) { KEPT.add(new byte[1 << 30]); } }
                case 3 -> {
                  new ProcessBuilder("bash", "-c", "kill -SEGV " + ProcessHandle.current().pid()).start();
                  Thread.sleep(60_000);
                }
                default -> Runtime.getRuntime().halt(1);
              }
            }
            default -> throw new IllegalArgumentException(fault);
          }
          return Decision.CONTINUE;
        }
      }
      """;

  private final Set<String> arrived = ConcurrentHashMap.newKeySet();
  private final AtomicInteger hangingReplies = new AtomicInteger();
  private final AtomicInteger delayed = new AtomicInteger();
  private final CompletableFuture<Void> endOfDelay = new CompletableFuture<>();
  private final SmtpSink sink =
      SmtpSink.start(
          SmtpSink.Options.of(received -> arrived.addAll(received.recipients()))
              .withScript(this::answer));
  private LocalCluster cluster;
  private int restarts;

  PoisonMessageTest() throws IOException {}

  private SinkAction answer(SessionPoint point) {
    if (point.stage() == SessionStage.RCPT && point.argument().startsWith("to-delayed@")) {
      delayed.incrementAndGet();
      endOfDelay.join();
    }
    if (point.stage() == SessionStage.RCPT
        && point.argument().startsWith("to-slow@")
        && Files.exists(file("armed"))) {
      hangingReplies.incrementAndGet();
      return SinkAction.HANG;
    }
    return SinkAction.PROCEED;
  }

  private NodeProcess start(int nodes, String hookTimeout) throws Exception {
    return start(nodes, hookTimeout, Map.of());
  }

  private NodeProcess start(
      int nodes, String hookTimeout, Map<String, NodeEnvironment> environments) throws Exception {
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(nodes, sink.port())
                .withEnvironments(environments)
                .withJavaOptions(
                    "-XX:-CreateCoredumpOnCrash",
                    "-XX:ErrorFile=/dev/null",
                    "-XX:ActiveProcessorCount=2")
                .withSettings(
                    "hooks: { plugins: { faults: { timeout: %s } } }\n".formatted(hookTimeout)));
    Path source = Files.writeString(file("Faults.java"), PLUGIN.formatted(cluster.directory()));
    PluginJar.build(source, file("plugins/faults.jar"));
    Files.createFile(file("armed"));
    // A claim goes to the node with the most room. So all nodes need the same share.
    Files.createDirectories(file("conf.d"));
    Files.writeString(file("conf.d/shares.yaml"), "zones: { default: { connections: 48 } }");
    cluster.startAll(TIMEOUT);
    return cluster.nodes().getFirst();
  }

  @AfterEach
  void stop() throws IOException {
    endOfDelay.complete(null);
    try (sink) {
      cluster.close();
    }
  }

  private Path file(String name) {
    return cluster.directory().resolve(name);
  }

  private long calls(String fault) {
    return file(fault + ".calls").toFile().length();
  }

  /** Submits a message, and returns its id. */
  private static String submit(NodeProcess node, String sender, List<String> recipients)
      throws IOException {
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), TIMEOUT)) {
      assertThat(session.command("MAIL FROM:<" + sender + "@example.com>").code()).isEqualTo(250);
      for (String recipient : recipients) {
        assertThat(session.command("RCPT TO:<" + recipient + ">").code()).isEqualTo(250);
      }
      assertThat(session.command("DATA").code()).isEqualTo(354);
      session.raw("Subject: test\r\n\r\ntext\r\n.\r\n".getBytes(US_ASCII));
      session.flush();
      SmtpClientSession.Reply reply = session.reply();
      assertThat(reply.code()).isEqualTo(250);
      return reply.text().replaceFirst(".*\\b([0-9a-f]{18})\\b.*", "$1");
    }
  }

  private static List<String> recipients(int count) {
    return IntStream.range(0, count).mapToObj(n -> "to" + n + "@d" + n % 7 + ".example").toList();
  }

  /** Stops deliveries, so that no fault ends a submission. */
  private static void suspend(NodeProcess node) {
    CommandResult.expect(0, node, "suspend", "--zone", "default", "--reason", "test");
  }

  /** The node can crash before it answers. */
  private static void resume(NodeProcess node) {
    var _ = CommandResult.of(node, "resume", "--zone", "default", "--reason", "test");
  }

  /** Waits for a condition, and starts nodes again that have ended, like a service manager. */
  private void supervise(String what, BooleanSupplier condition) throws Exception {
    Await.until(
        TIMEOUT,
        what,
        () -> {
          for (NodeProcess node : cluster.nodes()) {
            if (!node.isAlive()) {
              System.err.println(node.id() + " has exited with status " + node.exitCode());
              try {
                node.start();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
              restarts++;
            }
          }
          return condition.getAsBoolean();
        });
  }

  private boolean holds(NodeProcess node, int deliveries) {
    try {
      List<ZoneStatus> zones = cluster.status(node).getZonesList();
      return zones.stream().mapToLong(ZoneStatus::getHeld).sum() == deliveries
          && zones.stream().allMatch(zone -> zone.getQueued() + zone.getActive() == 0);
    } catch (UnreachableException e) {
      return false;
    }
  }

  private static String get(NodeProcess node, String path) throws Exception {
    try (HttpCalls http = new HttpCalls(node)) {
      return http.get(path).body();
    }
  }

  private void awaitHealth(NodeProcess node, int status) throws Exception {
    Await.until(
        TIMEOUT,
        "/healthz returns " + status,
        () -> cluster.httpStatus(node, "/healthz") == status);
  }

  private void awaitLease(NodeProcess observer, NodeProcess node, boolean live) throws Exception {
    Await.until(
        TIMEOUT,
        node.id() + (live ? " has a lease" : " has no lease"),
        () -> {
          try {
            return cluster.status(observer).getNodesList().stream()
                .anyMatch(one -> one.getName().equals(node.id()) && (one.getEpoch() != 0) == live);
          } catch (UnreachableException e) {
            return false;
          }
        });
  }

  @Test
  void i13_a_message_is_held_after_four_crashes_of_any_kind_and_its_neighbour_is_delivered()
      throws Exception {
    NodeProcess node = start(1, "30s");
    suspend(node);
    String neighbour = submit(node, "slow", List.of("to-neighbour@d0.example"));
    String poison = submit(node, "crash", recipients(30));
    resume(node);

    supervise("the poison message is held", () -> holds(node, 30));

    cluster.awaitReady(node, TIMEOUT);
    assertThat(restarts).isEqualTo(4);
    assertThat(arrived).containsExactly("to-neighbour@d0.example");
    assertThat(get(node, "/v1/messages/" + neighbour + "/events"))
        .contains("(incident 2 of this message)")
        .doesNotContain("incident 3");
    assertThat(get(node, "/v1/messages/" + poison + "/events"))
        .contains("\"type\":\"incident\"", "\"reason\":\"poison message: node n1 crashed while");
    assertThat(CommandResult.expect(0, node, "why", poison))
        .contains("poison message: node n1 crashed", "mailraft message release " + poison);
    assertThat(get(node, "/metrics")).contains("mailraft_poison_deliveries 30.0");

    // After a release, one crash holds nothing.
    var _ = CommandResult.of(node, "message", "release", poison, "--reason", "test");
    var _ = node.awaitExit(TIMEOUT);
    Files.delete(file("armed"));
    supervise("the released message has arrived", () -> arrived.containsAll(recipients(30)));
    cluster.awaitReady(node, TIMEOUT);
    assertThat(get(node, "/metrics")).contains("mailraft_poison_deliveries 0.0");
  }

  @Test
  @InTier(Tier.CLUSTER)
  @Needs({Prerequisite.ROOT, Prerequisite.SHELL})
  void i13_crashes_of_the_jvm_count_without_a_shell_and_a_kill_does_not() throws Exception {
    List<String> withoutShell =
        List.of(
            "unshare",
            "--mount",
            "bash",
            "-c",
            "mount --bind /dev/null /bin/sh && exec \"$@\"",
            "bash");
    NodeEnvironment container =
        new NodeEnvironment(
            Optional.empty(), withoutShell, "127.0.0.1", "127.0.0.1", Map.of(), List.of());
    NodeProcess node = start(1, "5m", Map.of("n1", container));
    Files.write(file("crash.calls"), new byte[1]); // Skips System.exit.
    suspend(node);
    String poison = submit(node, "crash", recipients(1));
    resume(node);
    assertThat(node.awaitExit(TIMEOUT)).as("out of memory").isEqualTo(3);
    node.start();
    assertThat(node.awaitExit(TIMEOUT)).as("fatal error").isEqualTo(1);
    Files.delete(file("armed"));
    supervise("the message has arrived", () -> arrived.containsAll(recipients(1)));
    cluster.awaitReady(node, TIMEOUT);
    assertThat(get(node, "/v1/messages/" + poison + "/events"))
        .contains("(incident 2 of this message)");
    assertThat(node.errorLog()).content().contains("OutOfMemoryError", "A fatal error");

    Files.createFile(file("armed"));
    String waiting = submit(node, "wait", List.of("to-waiting@d0.example"));
    Await.until(TIMEOUT, "the hook runs", () -> calls("wait") > 0);
    // The file of the marker is not empty after a thread dump.
    new ProcessBuilder("bash", "-c", "kill -QUIT " + node.pid()).start().waitFor();
    Await.until(TIMEOUT, "the thread dump", () -> node.outputLog().toFile().length() > 10_000);
    node.kill();
    Files.delete(file("armed"));
    node.start();
    supervise("the message has arrived", () -> arrived.contains("to-waiting@d0.example"));
    cluster.awaitReady(node, TIMEOUT);
    assertThat(get(node, "/v1/messages/" + waiting + "/events")).doesNotContain("incident");
  }

  @Test
  void i13_three_nodes_hold_a_message_that_ends_their_processes() throws Exception {
    NodeProcess node = start(3, "30s");
    suspend(node);
    submit(node, "halt", recipients(30));
    submit(node, "good", List.of("to-neighbour@d0.example"));
    resume(node);

    supervise(
        "the poison message is held",
        () -> cluster.nodes().stream().allMatch(one -> holds(one, 30)));

    assertThat(arrived).containsExactly("to-neighbour@d0.example");
    // Nodes that already have claims crash, too.
    assertThat(restarts).isBetween(4, 12);
    Await.until(
        TIMEOUT,
        "all replicas are equal",
        () -> {
          try {
            return VerifyStateCommand.allEqual(cluster.verifyState(Duration.ofSeconds(10)));
          } catch (UnreachableException e) {
            return false;
          }
        });
  }

  @Test
  @InTier(Tier.CLUSTER)
  void i13_a_recipient_whose_hook_never_ends_is_held_and_the_others_get_the_message()
      throws Exception {
    NodeProcess node = start(1, "1s");

    String id = submit(node, "good", List.of("spin@d0.example", "to0@d0.example"));

    supervise("the recipient is held", () -> holds(node, 1));
    assertThat(calls("spin")).isEqualTo(4);
    assertThat(restarts).isZero();
    assertThat(arrived).containsExactly("to0@d0.example");
    assertThat(CommandResult.expect(0, node, "why", id)).contains("node n1 stalled while");
    assertThat(get(node, "/metrics")).contains("mailraft_runaway_threads 4.0");
    assertThat(cluster.httpStatus(node, "/healthz")).isEqualTo(200);
  }

  @Test
  void i13_a_stalled_node_fails_its_health_check_gives_up_its_lease_and_recovers()
      throws Exception {
    NodeProcess first = start(3, "30s");
    NodeProcess stalled = cluster.awaitLeader(ClusterRun.SHARD, TIMEOUT);
    NodeProcess other = stalled == first ? cluster.nodes().getLast() : first;
    Files.writeString(file("only"), Long.toString(stalled.pid()));

    // The sink delays the deliveries of the other nodes, until the leader has the most room.
    for (int n = 0; calls("carriers") == 0; n++) {
      assertThat(n).as("messages without a claim for the leader").isLessThan(20);
      submit(other, "carriers", List.of("to-delayed@d" + n + ".example"));
      int submitted = n + 1;
      Await.until(TIMEOUT, "a claim", () -> calls("carriers") > 0 || delayed.get() >= submitted);
    }
    endOfDelay.complete(null);

    long stalledNanos = System.nanoTime();
    awaitHealth(stalled, 503);
    assertThat(get(stalled, "/healthz")).contains("virtual threads do not run");
    assertThat(cluster.httpStatus(stalled, "/readyz")).isEqualTo(503);
    awaitLease(other, stalled, false);
    submit(other, "good", List.of("to-later@d0.example"));
    Await.until(TIMEOUT, "the other nodes have delivered all mail", () -> holds(other, 0));
    System.out.printf(
        "stall: mail has arrived after %.1f s%n", (System.nanoTime() - stalledNanos) / 1e9);
    assertThat(arrived).contains("to-later@d0.example");
    assertThat(cluster.httpStatus(other, "/healthz")).isEqualTo(200);

    Files.delete(file("armed"));
    awaitHealth(stalled, 200);
    awaitLease(other, stalled, true);
    assertThat(get(stalled, "/metrics")).contains("mailraft_incidents_total{kind=\"stall\"} 1.0");
  }

  @Test
  void i13_kills_and_stops_during_hooks_and_attempts_count_for_nothing() throws Exception {
    NodeProcess node = start(1, "30s");
    String inHook = submit(node, "wait", List.of("to0@d0.example"));
    String atReceiver = submit(node, "good", List.of("to-slow@d1.example"));

    for (int round = 1; round <= 5; round++) {
      int begun = round;
      supervise(
          "both are attempted", () -> calls("wait") >= begun && hangingReplies.get() >= begun);
      if (round == 3) {
        assertThat(node.stop(TIMEOUT)).isZero();
      } else {
        node.kill();
      }
    }
    Files.delete(file("armed"));

    supervise("both have arrived", () -> arrived.size() == 2);
    cluster.awaitReady(node, TIMEOUT);
    for (String id : List.of(inHook, atReceiver)) {
      assertThat(get(node, "/v1/messages/" + id + "/events"))
          .contains("accepted")
          .doesNotContain("incident");
    }
  }

  @Test
  void i13_a_freeze_and_a_lost_majority_are_no_stall_and_count_for_nothing() throws Exception {
    NodeProcess frozen = start(2, "30s");
    NodeProcess alone = cluster.nodes().getLast();
    String id = submit(frozen, "wait", recipients(7));
    Await.until(TIMEOUT, "the hook is called", () -> calls("wait") > 0);

    frozen.pause();
    // The fault must last longer than the watchdog waits.
    long end = System.nanoTime() + Duration.ofSeconds(13).toNanos();
    Await.until(
        TIMEOUT,
        "the node without a majority is not ready",
        () -> {
          assertThat(cluster.httpStatus(alone, "/healthz")).isEqualTo(200);
          return System.nanoTime() - end > 0 && cluster.httpStatus(alone, "/readyz") == 503;
        });
    frozen.resume();
    Files.delete(file("armed"));

    Await.until(TIMEOUT, "the message has arrived", () -> arrived.containsAll(recipients(7)));
    assertThat(get(alone, "/v1/messages/" + id + "/events"))
        .contains("accepted")
        .doesNotContain("incident");
    for (NodeProcess node : cluster.nodes()) {
      assertThat(node.errorLog()).content().doesNotContain("stalled");
    }
  }

  @Test
  void i13_a_node_that_stays_blocked_exits_and_its_next_process_reports_the_incident()
      throws Exception {
    NodeProcess node = start(1, "30s");
    suspend(node);
    String id = submit(node, "blocked", recipients(1));
    resume(node);

    awaitHealth(node, 503);
    assertThat(node.awaitExit(TIMEOUT)).isEqualTo(70);

    Files.delete(file("armed"));
    supervise("the message has arrived", () -> !arrived.isEmpty());
    cluster.awaitReady(node, TIMEOUT);
    assertThat(get(node, "/v1/messages/" + id + "/events"))
        .contains("node n1 stalled while", "incident 1")
        .doesNotContain("incident 2");
  }
}
