package io.mailraft.node.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.node.rig.HookedNode;
import io.mailraft.testkit.PluginJar;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.SmtpClientSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plugins from jars in a real node. */
@Tag("slow")
final class PluginTest {
  private static final List<String> TASKS =
      List.of(
          "nothing", "throw", "error", "recurse", "null", "hang", "invalid", "threads", "late",
          "spin");
  private static final int CLIENTS = 6;
  private static final int MESSAGES = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern HELD =
      Pattern.compile("mailraft_queue_deliveries\\{.*held.*zone=\"default\".*\\} 1.0");

  @TempDir private Path directory;

  private static Path source(String name) throws Exception {
    return Path.of(PluginTest.class.getResource("plugins/" + name + ".java").toURI());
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
    try (HookedNode node = new HookedNode(directory, hooks);
        ExecutorService clients = Executors.newCachedThreadPool()) {
      List<Future<?>> load = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        int number = i;
        load.add(
            clients.submit(
                () -> {
                  for (int j = 0; j < MESSAGES; j++) {
                    String task = TASKS.get((number + j) % TASKS.size());
                    String mark = "<m" + number + "-" + j + ">";
                    SmtpClientSession.Reply reply =
                        node.send(0, "ann@example.com", "Subject: " + mark, "X-Do: " + task);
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
        assertThat(node.send(1, "bob@example.com", "Subject: " + mark).code()).isEqualTo(250);
        accepted.add(mark);
        others++;
      }
      for (Future<?> client : load) {
        client.get();
      }
      assertThat(others).isPositive();
      assertThat(refused).isNotEmpty();
      String metrics = get(node.http() + "/metrics");
      assertThat(metrics).contains("hook=\"misbehaving\",result=\"timeout\"");

      node.apply("");
      Await.until(TIMEOUT, "mail without the plugin", () -> node.accepts("<last>"));
      accepted.add("<last>");
      Await.until(TIMEOUT, "all messages", () -> node.arrived.size() >= accepted.size());
      for (String mark : accepted) {
        assertThat(node.arrived(mark)).as(mark).hasSize(1);
      }
      assertThat(node.arrived).noneMatch(content -> content.contains("late\r\n"));
      assertThat(node.arrived).noneMatch(content -> content.contains("X-Injected"));
      assertThat(node.arrived).noneMatch(content -> refused.stream().anyMatch(content::contains));
    }
  }

  @Test
  void a_node_without_a_required_plugin_is_not_ready_until_it_is_installed() throws Exception {
    String hooks = "hooks: { plugins: { misbehaving: {} } }\n";
    try (HookedNode node = new HookedNode(directory, hooks)) {
      assertThat(get(node.http() + "/readyz")).contains("misbehaving.jar");
      assertThat(node.send(0, "ann@example.com", "Subject: x").code()).isEqualTo(451);
      PluginJar.build(source("Misbehaving"), directory.resolve("plugins/new.jar"));
      Files.move(
          directory.resolve("plugins/new.jar"), directory.resolve("plugins/misbehaving.jar"));
      Await.until(TIMEOUT, "the new plugin", () -> node.accepts("x"));
      assertThat(get(node.http() + "/readyz")).doesNotContain("misbehaving");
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
    try (HookedNode node = new HookedNode(directory, hooks)) {
      try (SmtpClientSession session = node.connect(0)) {
        session.command("MAIL FROM:<ann@example.com>");
        for (String recipient : recipients) {
          assertThat(session.command("RCPT TO:<" + recipient + ">").code()).isEqualTo(250);
        }
        session.command("DATA");
        session.writeLine("Subject: one");
        assertThat(session.command("\r\nbody\r\n.").code()).isEqualTo(250);
      }
      Await.until(TIMEOUT, "three copies", () -> node.arrived("Subject: one").size() == 3);
      for (String name : List.of("ada", "bob", "zone")) {
        assertThat(node.arrived("X-For: " + name + "@example.net")).hasSize(1);
      }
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

  private static boolean hasHeldDelivery(HookedNode node) {
    try {
      return HELD.matcher(get(node.http() + "/metrics")).find();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static List<String> lines(Path file) {
    try {
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String get(String url) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }
}
