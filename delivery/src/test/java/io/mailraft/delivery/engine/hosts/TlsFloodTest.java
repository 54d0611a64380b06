package io.mailraft.delivery.engine.hosts;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.tls.EmptyPolicyStore;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestAuthority;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Hosts whose TLS messages cost memory or time, and carry no reply. */
@InTier(Tier.STRESS)
@Timeout(120)
final class TlsFloodTest {
  private static final String MX = "mx.host.example";
  private static final int FLOOD_BYTES = 32 << 20;

  private final TestAuthority authority = TestAuthority.create("authority");
  private final FakeDnsServer dns = FakeDnsServer.start();
  private final List<SmtpSink.Received> received = new CopyOnWriteArrayList<>();
  private int position;
  private final ServerSocket hostile = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));

  TlsFloodTest() throws IOException {
    dns.mx("to.example", 10, MX).address(MX, "127.0.0.1");
  }

  @AfterEach
  void close() throws IOException {
    dns.close();
    hostile.close();
  }

  private Rig rig(int port) throws Exception {
    return Rig.byMx(port, dns.port())
        .tls(
            new TlsSettings(
                authority.trust(),
                new EmptyPolicyStore(),
                hostile.getLocalPort(),
                SecretReader.NONE))
        .start();
  }

  /** One message of a flood. */
  private interface Message {
    void send() throws IOException;
  }

  /** Returns whether the client has closed the connection before the last message. */
  private static boolean isCutOff(int count, Message message) {
    try {
      for (int i = 0; i < count; i++) {
        message.send();
      }
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  @Test
  void i13_a_host_that_sends_only_key_updates_loses_its_connection() throws Exception {
    FutureTask<Boolean> flood = new FutureTask<>(this::sendKeyUpdates);
    Thread.ofPlatform().daemon().start(flood);
    try (Rig rig = rig(hostile.getLocalPort())) {
      assertThat(rig.deliver(rig.message("rcpt@to.example")).getFirst().reply())
          .contains("TLS data without a reply");
      assertThat(flood.get()).isTrue();
    }
  }

  private boolean sendKeyUpdates() throws IOException {
    try (Socket socket = hostile.accept()) {
      hostile.close();
      BufferedReader in =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
      for (String reply : List.of("220 mx\r\n", "250-mx\r\n250 STARTTLS\r\n")) {
        socket.getOutputStream().write(reply.getBytes(US_ASCII));
        assertThat(in.readLine()).isNotNull();
      }
      socket.getOutputStream().write("220 go\r\n".getBytes(US_ASCII));
      SSLSocket tls =
          (SSLSocket)
              authority.issue(MX).context().getSocketFactory().createSocket(socket, null, true);
      tls.startHandshake();
      return isCutOff(
          5_000,
          () -> {
            // The TLS library ends the connection after 32 updates in a row.
            for (int i = 0; i < 20; i++) {
              tls.startHandshake();
            }
            tls.getOutputStream().write("250-\n".getBytes(US_ASCII), position++ % 5, 1);
          });
    }
  }

  @Test
  void i13_a_policy_host_that_never_ends_its_handshake_loses_its_connection() throws Exception {
    dns.txt("_mta-sts.to.example", "v=STSv1; id=1").address("mta-sts.to.example", "127.0.0.1");
    // A record of HelloRequest messages, which a client ignores during a handshake.
    byte[] record = new byte[5 + (16 << 10)];
    System.arraycopy(new byte[] {22, 3, 3, 0x40, 0}, 0, record, 0, 5);
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add));
        Rig rig = rig(sink.port())) {
      FutureTask<Boolean> flood =
          new FutureTask<>(() -> {
            try (Socket socket = hostile.accept()) {
              return isCutOff(
                  FLOOD_BYTES / record.length, () -> socket.getOutputStream().write(record));
            }
          });
      Thread.ofPlatform().daemon().start(flood);
      assertThat(rig.deliver(rig.message("rcpt@to.example")).getFirst())
          .isInstanceOf(Outcome.Delivered.class);
      assertThat(flood.get()).isTrue();
    }
  }

  @Test
  void i13_a_host_with_very_many_certificates_gets_no_tls_session() throws Exception {
    SmtpSink.Options options =
        SmtpSink.Options.of(received::add).withTls(authority.issueThrough(40, 1, 0, MX).context());
    try (SmtpSink sink = SmtpSink.start(options);
        Rig rig = rig(sink.port())) {
      assertThat(rig.deliver(rig.message("rcpt@to.example")).getFirst().reply())
          .contains("more than 32 certificates");
    }
  }
}
