package io.mailraft.node.policy;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PluginJar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plugins from jars in a real node. */
@InTier(Tier.CLUSTER)
final class PluginTest {
  private static final String TO = "ada@example.net";
  private static final String ZONES = "zones: { default: { $SINK }, bulk: { $SINK } }\n";
  private static final List<String> TASKS =
      List.of(
          "nothing", "throw", "error", "recurse", "null", "hang", "invalid", "threads", "late",
          "spin");
  private static final int CLIENTS = 6;
  private static final int MESSAGES = 20;
  private static final Pattern HELD =
      Pattern.compile("mailraft_queue_deliveries\\{.*held.*zone=\"default\".*\\} 1.0");

  @TempDir private Path directory;

  private static Path source(String name) throws Exception {
    return Path.of(PluginTest.class.getResource("plugins/" + name + ".java").toURI());
  }

  private TestNode startNode(String hooks) throws Exception {
    return TestNode.in(directory).smtp("name: first").smtp("name: second").start(ZONES + hooks);
  }

  @Test
  void i2_a_plugin_that_misbehaves_loses_no_mail_and_delays_no_other_listener() throws Exception {
    PluginJar.build(source("Misbehaving"), directory.resolve("plugins/misbehaving.jar"));
    String hooks =
        """
        hooks: { plugins: { misbehaving: { settings: { a: 1 }, timeout: 300ms, maxCalls: 4 } } }
        """;
    Set<String> accepted = ConcurrentHashMap.newKeySet();
    Set<String> refused = ConcurrentHashMap.newKeySet();
    AtomicInteger running = new AtomicInteger(CLIENTS);
    try (TestNode node = startNode(hooks);
        ExecutorService clients = Executors.newCachedThreadPool()) {
      List<Future<?>> load = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        int number = i;
        load.add(
            clients.submit(() -> {
              for (int j = 0; j < MESSAGES; j++) {
                String task = TASKS.get((number + j) % TASKS.size());
                String mark = "<m" + number + "-" + j + ">";
                SmtpClientSession.Reply reply =
                    node.smtp().send("ann@example.com", TO, "Subject: " + mark, "X-Do: " + task);
                assertThat(reply.code()).as(reply.text()).isIn(250, 451);
                (reply.code() == 250 ? accepted : refused).add(mark);
              }
              running.decrementAndGet();
              return null;
            }));
      }
      int others = 0;
      while (running.get() > 0 && load.stream().noneMatch(Future::isDone)) {
        String mark = "<other-" + others + ">";
        assertThat(node.smtp("second").send("bob@example.com", TO, "Subject: " + mark).code())
            .isEqualTo(250);
        accepted.add(mark);
        others++;
      }
      for (Future<?> client : load) {
        client.get();
      }
      assertThat(others).isPositive();
      assertThat(refused).isNotEmpty();
      String metrics = node.http().get("/metrics").body();
      assertThat(metrics).contains("hook=\"misbehaving\",result=\"timeout\"");

      node.apply(ZONES);
      Await.until(TIMEOUT, "mail without the plugin", () -> node.smtp().accepts("<last>"));
      accepted.add("<last>");
      Await.until(TIMEOUT, "all messages", () -> node.inbox().texts().size() >= accepted.size());
      for (String mark : accepted) {
        assertThat(node.inbox().textsWith(mark)).as(mark).hasSize(1);
      }
      assertThat(node.inbox().texts()).noneMatch(content -> content.contains("late\r\n"));
      assertThat(node.inbox().texts()).noneMatch(content -> content.contains("X-Injected"));
      assertThat(node.inbox().texts())
          .noneMatch(content -> refused.stream().anyMatch(content::contains));
    }
  }

  @Test
  void a_node_without_a_required_plugin_is_not_ready_until_it_is_installed() throws Exception {
    String hooks = "hooks: { plugins: { misbehaving: {} } }\n";
    try (TestNode node = startNode(hooks)) {
      assertThat(node.http().get("/readyz").body()).contains("misbehaving.jar");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: x").code()).isEqualTo(451);
      PluginJar.build(source("Misbehaving"), directory.resolve("plugins/new.jar"));
      Files.move(
          directory.resolve("plugins/new.jar"), directory.resolve("plugins/misbehaving.jar"));
      Await.until(TIMEOUT, "the new plugin", () -> node.smtp().accepts("x"));
      assertThat(node.http().get("/readyz").body()).doesNotContain("misbehaving");
    }
  }

  @Test
  void a_plugin_decides_about_attempts_and_gets_outcomes() throws Exception {
    PluginJar.build(source("Deliveries"), directory.resolve("plugins/deliveries/plugin.jar"));
    Path file = directory.resolve("outcomes");
    String hooks =
        "hooks: { plugins: { deliveries: { settings: { file: \"%s\" } } } }\n".formatted(file);
    List<String> recipients =
        List.of("ada", "bob", "bounce", "later", "hold", "discard", "zone").stream()
            .map(name -> name + "@example.net")
            .toList();
    try (TestNode node = startNode(hooks)) {
      try (SmtpClientSession session = node.smtp().connect()) {
        session.command("MAIL FROM:<ann@example.com>");
        for (String recipient : recipients) {
          assertThat(session.command("RCPT TO:<" + recipient + ">").code()).isEqualTo(250);
        }
        session.command("DATA");
        session.writeLine("Subject: one");
        assertThat(session.command("\r\nbody\r\n.").code()).isEqualTo(250);
      }
      Await.until(
          TIMEOUT, "three copies", () -> node.inbox().textsWith("Subject: one").size() == 3);
      for (String name : List.of("ada", "bob", "zone")) {
        assertThat(node.inbox().textsWith("X-For: " + name + "@example.net")).hasSize(1);
      }
      assertThat(node.inbox().textsWith("hidden@example.net")).isEmpty();
      Await.until(TIMEOUT, "five outcomes", () -> lines(file).size() >= 5);
      assertThat(lines(file))
          .containsExactlyInAnyOrder(
              "ada@example.net DELIVERED default",
              "bob@example.net DELIVERED default",
              "zone@example.net DELIVERED bulk",
              "bounce@example.net BOUNCED default 550 5.7.1 not to??this one",
              "later@example.net DEFERRED default");
      Await.until(TIMEOUT, "a held delivery in the metrics", () -> hasHeldDelivery(node));
    }
  }

  private static boolean hasHeldDelivery(TestNode node) {
    return HELD.matcher(node.http().get("/metrics").body()).find();
  }

  private static List<String> lines(Path file) {
    try {
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
