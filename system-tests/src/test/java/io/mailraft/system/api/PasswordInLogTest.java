package io.mailraft.system.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Correct and wrong passwords of SMTP and HTTP clients must not appear in the log. */
@InTier(Tier.CLUSTER)
class PasswordInLogTest {
  private static final String CORRECT = "Correct-Horse-7-Battery";
  private static final String WRONG = "Wrong-Horse-8-Battery";

  @TempDir private Path directory;

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private Path users() throws IOException {
    // Written by htpasswd -B for the correct password.
    return Files.writeString(
        directory.resolve("users"),
        "sam:$2y$05$bEWg15zpwM5phBvbQxdI7OwkfKUHw3nENOQS33iyEodL31mfSUXVu\n");
  }

  private static int submitByHttp(NodeProcess node, String password) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
              HttpRequest.newBuilder(
                      URI.create("http://127.0.0.1:" + node.http().getPort() + "/send"))
                  .header("Authorization", "Basic " + base64("sam:" + password))
                  .header("Content-Type", "application/json")
                  .POST(
                      HttpRequest.BodyPublishers.ofString(
                          "{\"from\":\"s@sender.example\",\"to\":\"r@ok.example\",\"text\":\"x\"}"))
                  .build(),
              HttpResponse.BodyHandlers.discarding())
          .statusCode();
    }
  }

  private static String sendCommands(NodeProcess node, String... commands) throws IOException {
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT)) {
      String last = "";
      for (String command : commands) {
        last = session.command(command).text();
      }
      if (last.startsWith("235") || last.startsWith("2.7.0")) {
        SmtpClientSession.Submitted end =
            session.submit(
                TestMessage.withContent(
                    "z",
                    "s@sender.example",
                    List.of("r@ok.example"),
                    "a: b\r\n\r\nx\r\n".getBytes(UTF_8)));
        assertThat(end).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      }
      return last;
    }
  }

  @Test
  void passwords_are_not_logged_even_at_level_debug() throws Exception {
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received -> {}));
        LocalCluster cluster =
            LocalCluster.create(
                LocalCluster.Options.of(1, sink.port()).withSettings("log: { level: debug }\n"))) {
      NodeProcess node = cluster.node("n1");
      String config = Files.readString(node.configFile());
      assertThat(config).contains("hostname: n1.example");
      Files.writeString(
          node.configFile(),
          config.replace(
                  "hostname: n1.example", "hostname: n1.example, auth: { allowPlaintext: true }")
              + "access: { usersFile: \""
              + users()
              + "\" }\n");
      cluster.startAll(ClusterRun.TIMEOUT);
      String login = base64("sam");
      List<String> replies =
          List.of(
              sendCommands(node, "AUTH PLAIN " + base64("\0sam\0" + CORRECT)),
              sendCommands(node, "AUTH PLAIN " + base64("\0sam\0" + WRONG)),
              sendCommands(node, "AUTH LOGIN " + login, base64(CORRECT)),
              sendCommands(node, "AUTH LOGIN", login, base64(WRONG)),
              sendCommands(node, "AUTH LOGIN", login, CORRECT),
              sendCommands(node, "AUTH PLAIN " + CORRECT));
      assertThat(submitByHttp(node, CORRECT)).isEqualTo(200);
      assertThat(submitByHttp(node, WRONG)).isEqualTo(401);
      node.stop(ClusterRun.TIMEOUT);
      String log = Files.readString(node.errorLog(), UTF_8);
      assertThat(log)
          .as("SMTP replies: %s", replies)
          .contains(" accepted id=")
          .contains("user=sam");
      for (String password : List.of(CORRECT, WRONG)) {
        assertThat(log)
            .doesNotContain(password)
            .doesNotContain(base64(password))
            .doesNotContain(base64("\0sam\0" + password))
            .doesNotContain(base64("sam:" + password));
      }
    }
  }
}
