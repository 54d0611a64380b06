package io.mailraft.delivery.engine.hosts;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ClaimProgress.Step;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A host that answers commands without reading them. */
@InTier(Tier.STRESS)
final class UnreadCommandsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static boolean isAt(Rig rig, Claim claim, Step step) {
    return rig.engine
        .progress(claim.messageId(), claim.seq())
        .join()
        .map(ClaimProgress::step)
        .equals(Optional.of(step));
  }

  @Test
  void i13_commands_do_not_pile_up_in_a_connection() throws Exception {
    String domain = ("d".repeat(60) + ".").repeat(3) + "example";
    String[] recipients =
        IntStream.range(0, 100)
            .mapToObj(i -> "r".repeat(60) + i + "@" + domain)
            .toArray(String[]::new);
    byte[] replies =
        ("250 ok\r\n" + "550 5.1.1 unknown\r\n".repeat(100) + "250 reset\r\n").getBytes(US_ASCII);
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        Rig rig =
            Rig.to(server.getLocalPort())
                .connections(1)
                .messagesMax(1000)
                .recipientsMax(100)
                .timeout(TIMEOUT)
                .idle(TIMEOUT)
                .start()) {
      List<Claim> claims = rig.message(recipients);
      rig.engine.offer(claims);
      try (Socket socket = server.accept()) {
        OutputStream out = socket.getOutputStream();
        out.write("220 host\r\n250 host\r\n".getBytes(US_ASCII));
        Claim first = claims.getFirst();
        Await.until(TIMEOUT, "MAIL", () -> isAt(rig, first, Step.MAIL));
        // The commands of 400 transactions have 10 MB, far more than the buffers of a socket.
        for (int i = 0; !isAt(rig, claims.getFirst(), Step.GREETING); i++) {
          assertThat(i).as("transactions of the connection").isLessThan(400);
          out.write(replies);
          assertThat(rig.await(recipients.length)).allMatch(Outcome.Bounced.class::isInstance);
          claims = rig.message(recipients);
          rig.engine.offer(claims);
          Claim next = claims.getFirst();
          Await.until(
              TIMEOUT,
              "MAIL or a new connection",
              () -> isAt(rig, next, Step.MAIL) || isAt(rig, next, Step.GREETING));
        }
      }
      rig.engine.close();
      rig.outcomes.clear();
    }
  }
}
