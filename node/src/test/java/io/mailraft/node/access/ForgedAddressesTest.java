package io.mailraft.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Clients that guess signed addresses at the listener for reports. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs({Prerequisite.MAIL_SRS, Prerequisite.PYTHON})
final class ForgedAddressesTest {
  private static final String FORGED = "SRS0=0123456789=KK=example.org=alice@srs.example.com";

  /** Arguments: port, source address, whether to send a message, recipients. Prints the codes. */
  private static final String CLIENT =
      """
      import smtplib, sys
      client = smtplib.SMTP("127.0.0.1", int(sys.argv[1]), "client.example", source_address=(sys.argv[2], 0))
      client.ehlo()
      try:
          for to in sys.argv[4:]:
              client.rset()
              client.mail("")
              code = client.rcpt(to)[0]
              print(client.data("Subject: bounce\\r\\n\\r\\nx")[0] if code == 250 and sys.argv[3] == "true" else code)
      except smtplib.SMTPServerDisconnected:
          pass
      """;

  private TestNode node;
  private int port;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    port = FreePorts.free(1).getFirst();
    node =
        TestNode.in(directory)
            .start(
                """
                reportListener: { listen: "127.0.0.1:%d" }
                reports: { domain: bounces.example.com, postmaster: postmaster@example.com }
                rewriting: { srs: { domain: srs.example.com, secret: srs, ownDomains: example.com, acceptShortHashes: true } }
                """
                    .formatted(port));
    node.setSecret("srs", "tops3cr3t");
    String valid = address("alice", 10);
    Await.until(
        Duration.ofSeconds(60), "the key", () -> codes("127.0.0.1", valid).equals(List.of("250")));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private static List<String> run(List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a valid address from another implementation. */
  private static String address(String local, int hashChars) {
    String program =
        "print Mail::SRS->new(Secret => 'tops3cr3t', HashLength => %d)->forward('%s@example.org', 'srs.example.com')"
            .formatted(hashChars, local);
    return run(List.of("perl", "-MMail::SRS", "-e", program)).getFirst();
  }

  private List<String> session(String client, boolean sends, List<String> recipients) {
    List<String> command =
        new ArrayList<>(
            List.of("python3", "-c", CLIENT, String.valueOf(port), client, String.valueOf(sends)));
    command.addAll(recipients);
    return run(command);
  }

  private List<String> codes(String client, String... recipients) {
    return session(client, false, List.of(recipients));
  }

  private List<String> guess(String client, String address) {
    return session(client, false, Collections.nCopies(10, address));
  }

  @Test
  void guesses_are_limited_and_the_bounces_of_other_clients_still_arrive() {
    String valid = address("alice", 10);
    String old = address("alice", 4);
    for (String forged : List.of(FORGED, FORGED, "bounce-1@bounces.example.com", FORGED)) {
      assertThat(guess("127.0.1.1", forged)).containsExactly("550", "550", "550", "550", "421");
    }
    assertThat(codes("127.0.1.1", valid, valid)).as("limit of a network").containsExactly("421");
    assertThat(codes("127.0.1.1", "postmaster@srs.example.com")).containsExactly("250");
    assertThat(codes("127.0.1.2", valid, old)).containsExactly("250", "250");

    for (int i = 10; i < 26; i++) {
      assertThat(guess("127.0.1." + i, FORGED)).hasSize(5);
    }
    assertThat(guess("127.0.1.3", FORGED)).as("limit of the node").containsExactly("421");
    assertThat(codes("127.0.1.4", valid, old)).containsExactly("250", "451");
    assertThat(session("127.0.2.1", true, List.of(valid, old))).containsExactly("250", "250");
  }

  @Test
  void the_daily_limit_of_an_address_ignores_its_case() {
    String valid = address("bob", 10);
    List<String> recipients = new ArrayList<>(Collections.nCopies(1_000, valid));
    recipients.add(valid.toUpperCase(Locale.ROOT));
    assertThat(session("127.0.3.1", true, recipients)).hasSize(1_001).endsWith("250", "451");
  }
}
