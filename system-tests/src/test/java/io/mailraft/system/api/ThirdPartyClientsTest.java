package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Submissions from common SMTP clients. Clients that are not installed are skipped. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ThirdPartyClientsTest {
  private final Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();
  private static final String BODY = "Dear reader,\n.\n..\nthat was a dot.\n";

  private final ClusterRun run;
  private final NodeProcess node;
  private final Path directory;

  ThirdPartyClientsTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    run = ClusterRun.reuse("clients", 1, SinkScript.OBEDIENT, received::add);
    node = run.cluster.node("n1");
  }

  @AfterAll
  void stop() throws IOException {
    run.close();
  }

  private String address() {
    return "127.0.0.1:" + node.smtp().getPort();
  }

  private int run(Path input, String... command) throws Exception {
    Process process =
        new ProcessBuilder(command)
            .redirectInput(input.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    if (!process.waitFor(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException(command[0] + " did not exit");
    }
    return process.exitValue();
  }

  private void submit(String client, Path input, String... command) throws Exception {
    assertThat(run(input, command)).as(() -> client + ": " + output()).isZero();
    Await.until(
        ClusterRun.TIMEOUT,
        "mail from " + client + " has arrived",
        () -> received.stream().anyMatch(mail -> from(mail, client)));
    SmtpSink.Received mail =
        received.stream().filter(candidate -> from(candidate, client)).findFirst().orElseThrow();
    assertThat(mail.recipients()).containsExactly("reader@dest.example");
    assertThat(new String(mail.content(), StandardCharsets.UTF_8).replace("\r\n", "\n"))
        .as("lines with dots are unchanged")
        .contains("\n\n" + BODY.stripTrailing());
  }

  private static boolean from(SmtpSink.Received mail, String client) {
    return mail.mailFrom().equals(client + "@sender.example");
  }

  private String output() {
    try {
      return Files.readString(directory.resolve("output"));
    } catch (IOException e) {
      return "no output: " + e.getMessage();
    }
  }

  private Path message(String client) throws IOException {
    String text =
        "From: <"
            + client
            + "@sender.example>\nTo: <reader@dest.example>\nSubject: hello\n\n"
            + BODY;
    return Files.writeString(directory.resolve(client + ".eml"), text.replace("\n", "\r\n"));
  }

  @Test
  @Needs(Prerequisite.SWAKS)
  void swaks_submits_a_message() throws Exception {
    submit(
        "swaks",
        Path.of("/dev/null"),
        "swaks",
        "--server",
        address(),
        "--from",
        "swaks@sender.example",
        "--to",
        "reader@dest.example",
        "--body",
        BODY);
  }

  @Test
  @Needs(Prerequisite.CURL)
  void curl_submits_a_message() throws Exception {
    submit(
        "curl",
        Path.of("/dev/null"),
        "curl",
        "--silent",
        "--show-error",
        "--mail-from",
        "curl@sender.example",
        "--mail-rcpt",
        "reader@dest.example",
        "--upload-file",
        message("curl").toString(),
        "smtp://" + address() + "/client.example");
  }

  @Test
  @Needs(Prerequisite.PYTHON)
  void python_smtplib_submits_a_message() throws Exception {
    List<String> lines =
        Arrays.asList(
            "import smtplib, sys",
            "with smtplib.SMTP('127.0.0.1', int(sys.argv[1]), timeout=60) as s:",
            "    s.sendmail('python@sender.example', ['reader@dest.example'],",
            "               open(sys.argv[2], 'rb').read())");
    submit(
        "python",
        Path.of("/dev/null"),
        "python3",
        "-c",
        String.join("\n", lines),
        String.valueOf(node.smtp().getPort()),
        message("python").toString());
  }

  @Test
  @Needs(Prerequisite.NODEMAILER)
  void nodemailer_submits_a_message() throws Exception {
    String program =
        "require('nodemailer').createTransport({host: '127.0.0.1', port: "
            + node.smtp().getPort()
            + ", ignoreTLS: true}).sendMail({envelope: {from: 'nodemailer@sender.example',"
            + " to: 'reader@dest.example'}, raw: require('fs').readFileSync(0)})"
            + ".then(i => console.log(i.response), e => { console.log(e); process.exit(1); })";
    submit("nodemailer", message("nodemailer"), "node", "-e", program);
  }
}
