package io.mailraft.node.policy;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.DkimVerifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generated messages pass a footer, header rules, the conversion to 7 bit and the signer. Python's
 * package email judges what arrives.
 */
@Needs(Prerequisite.DKIM_VERIFIERS)
final class ContentPropertyTest {
  private static final int MESSAGES = 300;

  /** The key of RFC 8463 A.2, in the plain form of that document. */
  private static final String KEY = "nWGxne/9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A=";

  @Test
  void i11_rules_change_only_what_they_name(@TempDir Path directory) throws Exception {
    assertThat(python("generate", directory)).isEmpty();
    Map<String, byte[]> arrived = new ConcurrentHashMap<>();
    SmtpSink.Options options =
        SmtpSink.Options.of(
            message -> arrived.put(message.recipients().getFirst(), message.content()));
    try (SmtpSink modern = SmtpSink.start(options);
        SmtpSink old =
            SmtpSink.start(
                options.withScript(
                    SinkScript.at(SessionStage.EHLO, SinkAction.reply("250 host"))));
        TestNode node =
            TestNode.in(directory)
                .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
                .start(
                    """
                    zones:
                      default: { host: 127.0.0.1, port: %d }
                      old: { host: 127.0.0.1, port: %d, recipientDomains: [7.example] }
                    rewriting:
                      footer: { text: "J\u00f6rg \u2013 5 \u20ac" }
                      headers:
                        - { remove: [X-Remove], add: { X-Added: "Gr\u00fc\u00dfe" }, set: { Subject: "[K\u00f6ln] {value}" } }
                    """
                        .formatted(modern.port(), old.port()))) {
      String record = node.addDkimKey("example.com", "2026", KEY);
      assertThat(record).endsWith("p=11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=");
      for (int i = 0; i < MESSAGES; i++) {
        String content = Files.readString(directory.resolve(i + ".eml"), ISO_8859_1);
        node.smtp().submit("ann@example.com", "", i + "@7.example", content);
        String id = node.smtp().submit("ann@example.com", "", i + "@8.example", content);
        Files.writeString(
            directory.resolve(i + ".json"),
            node.http().get("/v1/messages/" + id + "/events").body());
      }
      Await.until(TIMEOUT, "all messages", () -> arrived.size() == 2 * MESSAGES);
      for (Map.Entry<String, byte[]> each : arrived.entrySet()) {
        Files.write(
            directory.resolve(each.getKey().replace('@', '.').replace("example", "eml")),
            each.getValue());
      }
      assertThat(python("judge", directory)).isEmpty();
      assertThat(
              DkimVerifier.errors(
                  Map.of("2026._domainkey.example.com", record), List.copyOf(arrived.values())))
          .isEmpty();
    }
  }

  private static String python(String command, Path directory) throws Exception {
    Path script = Path.of(ContentPropertyTest.class.getResource("content.py").toURI());
    Process python =
        new ProcessBuilder(
                "/usr/bin/python3",
                script.toString(),
                command,
                directory.toString(),
                String.valueOf(MESSAGES))
            .redirectErrorStream(true)
            .start();
    return new String(python.getInputStream().readAllBytes(), UTF_8);
  }
}
