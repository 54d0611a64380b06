package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.value.Cidr;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mail from third-party clients. Clients that are not installed are skipped. */
class ClientsTest {
  private static final int MESSAGES = 200;

  @TempDir private Path directory;

  @Test
  @Needs(Prerequisite.SWAKS)
  void swaks_hands_in_a_message() throws Exception {
    try (Listener listener = new Listener()) {
      String said =
          run(
              "swaks",
              "--server",
              address(listener),
              "--from",
              "a@example.com",
              "--to",
              "b@example.net,c@example.net",
              "--header",
              "Bcc: secret@example.net",
              "--body",
              "first\n.second\n");
      assertThat(said).contains("250 2.0.0 Ok: queued as ");
      MemoryUploads.Stored stored = listener.uploads.stored.getFirst();
      assertThat(stored.recipients()).hasSize(2);
      assertThat(stored.text()).contains("first\r\n.second\r\n").doesNotContain("secret");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "2"})
  @Needs(Prerequisite.SWAKS)
  void swaks_names_its_client_by_the_proxy_protocol(String version) throws Exception {
    try (Listener listener =
        new Listener(settings -> settings.proxies = List.of(Cidr.parse("127.0.0.0/8")))) {
      run(
          "swaks",
          "--server",
          address(listener),
          "--to",
          "b@example.net",
          "--proxy-version",
          version,
          "--proxy-family",
          version.equals("1") ? "TCP4" : "AF_INET",
          "--proxy-source",
          "192.0.2.1",
          "--proxy-source-port",
          "1234",
          "--proxy-dest",
          "198.51.100.1",
          "--proxy-dest-port",
          "25");
      assertThat(listener.uploads.stored.getFirst().envelope().getOrigin()).isEqualTo("192.0.2.1");
    }
  }

  @Test
  @Needs(Prerequisite.SWAKS)
  void swaks_names_its_client_by_xclient() throws Exception {
    try (Listener listener =
        new Listener(settings -> settings.xclient = List.of(Cidr.parse("127.0.0.0/8")))) {
      run(
          "swaks",
          "--server",
          address(listener),
          "--to",
          "b@example.net",
          "--xclient-addr",
          "192.0.2.1",
          "--xclient-name",
          "client.example.com");
      Envelope envelope = listener.uploads.stored.getFirst().envelope();
      assertThat(envelope.getOrigin()).isEqualTo("192.0.2.1");
      assertThat(envelope.getOriginHost()).isEqualTo("client.example.com");
    }
  }

  @Test
  @Needs(Prerequisite.HAPROXY)
  void haproxy_names_its_clients() throws Exception {
    try (Listener listener =
        new Listener(settings -> settings.proxies = List.of(Cidr.parse("127.0.0.1")))) {
      Path socket = directory.resolve("in");
      Path settings = directory.resolve("haproxy.cfg");
      Files.writeString(
          settings,
          """
          defaults
            mode tcp
            timeout connect 20s
            timeout client 20s
            timeout server 20s
          frontend in
            bind "unix@%s" accept-proxy
            default_backend out
          backend out
            server s %s send-proxy-v2 check check-send-proxy
          """
              .formatted(socket, address(listener)));
      Process haproxy =
          new ProcessBuilder("haproxy", "-db", "-f", settings.toString())
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("log").toFile())
              .start();
      try {
        Listener.await(() -> accepts(socket));
        try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
          String session =
              """
              PROXY TCP4 192.0.2.1 198.51.100.1 1234 25\r
              HELO client.example\r
              MAIL FROM:<a@example.com>\r
              RCPT TO:<b@example.net>\r
              DATA\r
              Subject: x\r
              \r
              .\r
              QUIT\r
              """;
          client.write(ByteBuffer.wrap(session.getBytes(StandardCharsets.US_ASCII)));
          Listener.await(() -> !listener.uploads.stored.isEmpty());
        }
        assertThat(listener.uploads.stored.getFirst().envelope().getOrigin())
            .isEqualTo("192.0.2.1");
      } finally {
        haproxy.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  @Needs(Prerequisite.CURL)
  void curl_hands_in_a_message() throws Exception {
    Path mail = directory.resolve("mail");
    Files.writeString(mail, "From: a@example.com\r\nSubject: x\r\n\r\n..body\r\n");
    try (Listener listener = new Listener()) {
      run(
          "curl",
          "-sS",
          "--noproxy",
          "*",
          "smtp://" + address(listener),
          "--mail-from",
          "a@example.com",
          "--mail-rcpt",
          "b@example.net",
          "-T",
          mail.toString());
      assertThat(listener.uploads.stored.getFirst().text()).endsWith("\r\n\r\n..body\r\n");
    }
  }

  @Test
  @Needs(Prerequisite.PYTHON)
  void python_hands_in_messages_over_one_session() throws Exception {
    Path script = directory.resolve("send.py");
    Files.writeString(
        script,
        """
        import smtplib, sys
        from email.message import EmailMessage
        with smtplib.SMTP('127.0.0.1', int(sys.argv[1])) as s:
            for i in range(3):
                m = EmailMessage()
                m['From'] = 'a@example.com'
                m['To'] = 'b@example.net'
                m['Subject'] = 'number %d' % i
                m.set_content('hello\\n.dot\\n' + chr(228))
                s.send_message(m)
            s.ehlo_or_helo_if_needed()
            m = EmailMessage()
            m['From'] = chr(228) + '@example.com'
            m['To'] = 'b@example.net'
            m.set_content('hello')
            s.send_message(m)
        """);
    try (Listener listener = new Listener()) {
      run("python3", script.toString(), Integer.toString(listener.door.address().getPort()));
      assertThat(listener.uploads.stored).hasSize(4);
      assertThat(listener.uploads.stored.getLast().envelope().getSmtpUtf8()).isTrue();
    }
  }

  @Test
  @Needs(Prerequisite.POSTFIX)
  void smtp_source_hands_in_messages_over_many_sessions() throws Exception {
    try (Listener listener = new Listener()) {
      run(
          "smtp-source",
          "-s",
          "10",
          "-m",
          Integer.toString(MESSAGES),
          "-l",
          "20000",
          "-f",
          "a@example.com",
          "-t",
          "b@example.net",
          "inet:" + address(listener));
      assertThat(listener.uploads.stored).hasSize(MESSAGES);
      Listener.await(() -> listener.events.openSessions.get() == 0);
    }
  }

  /** The file of a socket exists before its server listens, so only a connection shows that. */
  private static boolean accepts(Path socket) {
    try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return probe.isConnected();
    } catch (IOException _) {
      return false;
    }
  }

  private static String address(Listener listener) {
    return "127.0.0.1:" + listener.door.address().getPort();
  }

  /** Runs a client and returns its output. */
  private String run(String... command) throws IOException, InterruptedException {
    Path printed = directory.resolve("printed");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile())
            .start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    String text = Files.readString(printed, StandardCharsets.ISO_8859_1);
    assertThat(process.exitValue()).as(text).isZero();
    return text;
  }
}
