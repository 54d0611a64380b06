package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.testkit.DkimVerifier;
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.NodeLauncher;
import io.mailraft.testkit.cluster.PebbleProcess;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From the settings of a new node to a signed message, with the commands that the setup prints. */
@InTier(Tier.INTEROP)
class SetupTest {
  private static final Pattern API_KEY = Pattern.compile("mr_\\w+");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String SCRIPT = System.getProperty("mailraft.root") + "/mailraft";
  private static final String HOST = "mail.example.com";

  private final List<Process> processes = new ArrayList<>();
  private final List<SmtpSink.Received> received = new CopyOnWriteArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  private Process start(String log, List<String> command) throws IOException {
    ProcessBuilder builder =
        NodeLauncher.script()
            .launch(directory, List.of())
            .command(command)
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(log).toFile());
    builder.environment().put("HOME", directory.toString());
    processes.add(builder.start());
    return processes.getLast();
  }

  private List<String> mailraft(String words) {
    return Stream.of(List.of(SCRIPT), List.of(words.split(" ", -1)), List.of("-d", "" + directory))
        .flatMap(List::stream)
        .toList();
  }

  private String run(int status, List<String> command) throws Exception {
    assertThat(start("output", command).waitFor()).as(() -> text("output")).isEqualTo(status);
    return text("output");
  }

  private String text(String log) {
    try {
      return Files.readString(directory.resolve(log));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitOutput(Process setup, String part) throws Exception {
    Await.until(TIMEOUT, part, () -> text("first").contains(part) || !setup.isAlive());
    assertThat(text("first")).contains(part);
  }

  private static String line(String output, String start) {
    return output.lines().filter(each -> each.startsWith(start)).findFirst().orElseThrow();
  }

  @Test
  @Needs({Prerequisite.PEBBLE, Prerequisite.CURL, Prerequisite.SWAKS, Prerequisite.DKIM_VERIFIERS})
  void an_interrupted_setup_continues_and_its_first_message_is_signed() throws Exception {
    List<Integer> ports = FreePorts.free(8);
    try (PebbleProcess pebble =
            PebbleProcess.start(directory.resolve("pebble"), ports.get(4), Duration.ofDays(90));
        SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withKeep(SmtpSink.Keep.CONTENT))) {
      String settings =
          """
          cluster: { peers: { n1: "127.0.0.1:%d" } }
          smtp: { listen: "127.0.0.1:%d" }
          http: { listen: "127.0.0.1:%d" }
          admin: { listen: "127.0.0.1:%d" }
          acmeListener: { listen: "127.0.0.1:%d" }
          """
                  .formatted(ports.toArray())
              + """
              node: { authorities: "%s" }
              dns: { servers: ["127.0.0.1:%d"] }
              zones: { default: { host: 127.0.0.1, port: %d } }
              """
                  .formatted(pebble.authority(), pebble.dns().port(), sink.port());
      Files.writeString(directory.resolve("mailraft.yaml"), settings);
      String acme = " --accept-terms --acme-directory " + pebble.url("/dir");
      String options =
          " --hostname %s --domain example.com --listen 127.0.0.1 --smtp-port %d --smtps-port %d --https-port %d"
              .formatted(HOST, ports.get(5), ports.get(6), ports.get(7));

      assertThat(run(2, mailraft("setup" + options))).contains("--accept-terms");
      try (var _ = new ServerSocket(ports.get(5), 1, InetAddress.getLoopbackAddress())) {
        assertThat(run(1, mailraft("setup" + options + acme))).contains("with --smtp-port");
      }
      assertThat(directory.resolve("conf.d")).doesNotExist();

      Process first = start("first", mailraft("setup --wait 5m" + options + acme));
      awaitOutput(first, "Start the node");
      start("node.log", mailraft("start"));
      awaitOutput(first, "DKIM, DMARC ...");
      first.destroyForcibly().waitFor();
      assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).as("orders without DNS").isZero();

      pebble.dns().address(HOST, "127.0.0.1").mx("example.com", 10, HOST);
      assertThat(run(1, mailraft("setup" + acme)))
          .contains("PASS  certificate", "without a DKIM signature")
          .doesNotContain("mr_");
      Map<String, String> records = new HashMap<>();
      text("first")
          .lines()
          .map(each -> each.split(" +", 4))
          .filter(cells -> cells.length == 4 && cells[1].equals("TXT"))
          .forEach(cells -> records.put(cells[2], cells[3]));
      // With a smarthost, its operator provides the SPF record.
      records.put("example.com", "v=spf1 ip4:198.51.100.7 ~all");
      records.forEach(pebble.dns()::txt);
      String ready = run(0, mailraft("setup --to ada@example.net"));
      assertThat(ready).contains("PASS  way out").doesNotContain("Wrote", "Added");

      String trust =
          " --cacert %s --resolve %s:%d:127.0.0.1".formatted(pebble.root(), HOST, ports.get(7));
      run(0, List.of("bash", "-c", line(ready, "  curl ") + " --fail" + trust));
      run(0, List.of("bash", "-c", line(ready, "  swaks ").replace(HOST, "127.0.0.1")));
      Await.until(TIMEOUT, "both messages have arrived", () -> received.size() == 2);
      assertThat(received).extracting(SmtpSink.Received::helo).containsOnly(HOST);
      assertThat(
              DkimVerifier.errors(
                  records, received.stream().map(SmtpSink.Received::content).toList()))
          .isEmpty();

      String curl = "curl -so /dev/null -w '%{http_code} '" + trust + " ";
      String https = "https://" + HOST + ":" + ports.get(7);
      String key = line(ready, "  password").strip().split(" +", 3)[1];
      String calls =
          String.join(
              ";",
              curl + https + "/v1/messages",
              curl + https + "/v1/admin/status -u app:" + key,
              curl + "http://127.0.0.1:" + ports.get(2));
      assertThat(run(0, List.of("bash", "-c", calls))).isEqualTo("401 404 200 ");
      assertThat(run(0, mailraft("setup"))).contains("Bearer $KEY").doesNotContain("mr_", "Added");
      String added = run(0, mailraft("account key add app --role manage"));
      String manager = API_KEY.matcher(added).results().findFirst().orElseThrow().group();
      String list = curl + https + "/v1/messages -u app:";
      assertThat(run(0, List.of("bash", "-c", list + key + ";" + list + manager)))
          .as("the first key can only send")
          .isEqualTo("403 200 ");
      assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).isOne();
      assertThat(directory.resolve("mailraft.yaml")).hasContent(settings);
    }
  }
}
