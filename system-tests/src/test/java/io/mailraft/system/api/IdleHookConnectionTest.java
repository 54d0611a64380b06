package io.mailraft.system.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

/** Needs a process, because the script {@code mailraft} sets the idle time of HTTP connections. */
@InTier(Tier.CLUSTER)
final class IdleHookConnectionTest {
  private static final int IDLE_MILLIS_MAX = 25_000;

  @Test
  void a_node_closes_an_idle_connection_before_a_firewall_forgets_it() throws Exception {
    try (ServerSocket hook = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        ClusterRun run = ClusterRun.reuse("idle-hook-connection", 1)) {
      hook.setSoTimeout((int) ClusterRun.TIMEOUT.toMillis());
      run.apply(
          run.document()
              + """
              hooks: { http: { app: { url: "http://127.0.0.1:%d/", events: [sender], timeout: 30s } } }
              """
                  .formatted(hook.getLocalPort()));
      try (SmtpClientSession session = run.session(run.cluster.node("n1"))) {
        session.writeLine("MAIL FROM:<ann@example.com>");
        session.flush();
        try (Socket connection = hook.accept()) {
          connection.setSoTimeout(IDLE_MILLIS_MAX);
          InputStream request = connection.getInputStream();
          assertThat(request.readNBytes(4)).asString(US_ASCII).isEqualTo("POST");
          connection.getOutputStream().write("HTTP/1.1 204 No Content\r\n\r\n".getBytes(US_ASCII));
          assertThat(session.reply().code()).isEqualTo(250);
          assertThatCode(request::readAllBytes).doesNotThrowAnyException();
        }
      }
    }
  }
}
