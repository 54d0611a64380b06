package io.mailraft.node.postfix;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Programs that used the sendmail command of Postfix, and devices with old TLS. */
@Needs({Prerequisite.MSMTP, Prerequisite.PHP, Prerequisite.OPENSSL})
final class LocalProgramsTest {

  private static final Pattern EXAMPLE = Pattern.compile("(?s)# /etc/msmtprc\n(.*?)```");

  private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    run(
        "",
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-subj",
        "/CN=relay.example.com",
        "-keyout",
        "key.pem",
        "-out",
        "certificate.pem");
    node =
        TestNode.in(directory)
            .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
            .smtp(
                "name: legacy, hostname: relay.example.com, "
                    + "tls: { certificate: %1$s/certificate.pem, key: %1$s/key.pem, legacy: true }"
                        .formatted(directory))
            .start();
    String page =
        Files.readString(Path.of(System.getProperty("mailraft.root"), "docs/send/sendmail.md"));
    String settings = EXAMPLE.matcher(page).results().findFirst().orElseThrow().group(1);
    Files.writeString(
        directory.resolve("msmtprc"),
        settings
            .replace("2525", String.valueOf(node.smtp().port()))
            .replace("/etc/aliases", directory + "/aliases"));
    Files.writeString(directory.resolve("aliases"), "root: admin@example.com\n");
  }

  @AfterAll
  static void stop() throws IOException {
    if (node != null) {
      node.close();
    }
  }

  private static String run(String input, String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(input.getBytes(UTF_8));
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private static String arrived(String mark) throws Exception {
    SmtpSink.Received message = node.inbox().awaitWith(mark);
    return message.mailFrom() + " " + message.recipients() + "\n" + Inbox.text(message);
  }

  @Test
  void the_output_of_a_cron_job_arrives() throws Exception {
    // Options and header of Debian's cron.
    run(
        "From: root (Cron Daemon)\nTo: root\nSubject: Cron backup\n\n10 %\r20 %\n.\ndone\n",
        "msmtp", "-C", "msmtprc", "-FCronDaemon", "-i", "-B8BITMIME", "-oem", "root");

    assertThat(arrived("Cron backup"))
        .startsWith("root@example.com [admin@example.com]")
        .contains("From: root@example.com (Cron Daemon)\r\n")
        .endsWith("\r\n\r\n10 % 20 %\r\n.\r\ndone\r\n");
  }

  @Test
  void mail_of_php_arrives() throws Exception {
    run(
        "",
        "php",
        "-d",
        "sendmail_path=msmtp -C msmtprc -t -i",
        "-r",
        "exit(mail('bob@example.net', 'By PHP', \"One\\nTwo\", 'From: shop@example.com', '-fshop@example.com') ? 0 : 1);");

    assertThat(arrived("By PHP"))
        .startsWith("shop@example.com [bob@example.net]")
        .endsWith("One\r\nTwo\r\n");
  }

  @ParameterizedTest
  @CsvSource({
    "tls1, ECDHE-RSA-AES128-SHA",
    "tls1, AES128-SHA",
    "tls1_1, AES256-SHA",
    "tls1_2, AES128-GCM-SHA256",
    "tls1_3, ALL"
  })
  void a_listener_with_legacy_tls_accepts_old_clients(String version, String cipher)
      throws Exception {
    String subject = "Scan " + version + " " + cipher;
    String body = ("x".repeat(70) + "\r\n").repeat(3_000);
    String output =
        run(
            "EHLO printer\r\nMAIL FROM:<scanner@example.com>\r\nRCPT TO:<bob@example.net>\r\nDATA\r\nSubject: "
                + subject
                + "\r\n\r\n"
                + body
                + ".\r\nQUIT\r\n",
            "openssl",
            "s_client",
            "-quiet",
            "-starttls",
            "smtp",
            "-" + version,
            "-cipher",
            cipher + ":@SECLEVEL=0",
            "-connect",
            "127.0.0.1:" + node.smtp("legacy").port());

    assertThat(output).contains("Ok: queued as", "221 ");
    assertThat(arrived(subject)).contains("ESMTPS").endsWith(body);
  }
}
