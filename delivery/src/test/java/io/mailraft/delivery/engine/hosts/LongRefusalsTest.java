package io.mailraft.delivery.engine.hosts;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.netty.util.internal.ThreadExecutorMap;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A host that sends many long refusals at once. Each of them takes milliseconds to classify. */
final class LongRefusalsTest {
  private static final int RECIPIENTS = 50;

  @Test
  void i13_the_event_loop_does_other_work_between_long_refusals() throws Exception {
    String[] recipients =
        IntStream.range(0, RECIPIENTS)
            .mapToObj(i -> "r" + i + "@example.com")
            .toArray(String[]::new);
    String refusal = "550 5.1.1 unknown" + " word".repeat(400) + "\r\n";
    AtomicInteger inRow = new AtomicInteger();
    AtomicInteger mostInRow = new AtomicInteger();
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        Rig rig = Rig.to(server.getLocalPort()).connections(1).recipientsMax(RECIPIENTS).start()) {
      rig.onOutcome =
          () -> {
            mostInRow.accumulateAndGet(inRow.incrementAndGet(), Math::max);
            requireNonNull(ThreadExecutorMap.currentExecutor()).execute(() -> inRow.set(0));
          };
      rig.engine.offer(rig.message(recipients));
      try (Socket socket = server.accept()) {
        OutputStream out = socket.getOutputStream();
        out.write("220 host\r\n250-host\r\n250 PIPELINING\r\n".getBytes(US_ASCII));
        BufferedReader in =
            new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
        assertThat(in.lines().anyMatch("DATA"::equals)).isTrue();
        out.write(("250 ok\r\n" + refusal.repeat(RECIPIENTS)).getBytes(US_ASCII));
        assertThat(rig.await(RECIPIENTS)).allMatch(Outcome.Bounced.class::isInstance);
      }
      assertThat(mostInRow.get()).isLessThanOrEqualTo(2);
    }
  }

  @Test
  void i13_the_event_loop_does_other_work_between_expensive_replies_of_many_hosts()
      throws Exception {
    int connections = 32;
    ThreadLocal<AtomicInteger> inRow = ThreadLocal.withInitial(AtomicInteger::new);
    AtomicInteger mostInRow = new AtomicInteger();
    CountDownLatch answered = new CountDownLatch(1);
    List<Socket> sockets = new ArrayList<>();
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        Rig rig =
            new Rig.Setup(Rig.zone(Optional.empty(), server.getLocalPort(), 4 * connections))
                .start()) {
      rig.onOutcome =
          () -> {
            AtomicInteger count = inRow.get();
            mostInRow.accumulateAndGet(count.incrementAndGet(), Math::max);
            requireNonNull(ThreadExecutorMap.currentExecutor()).execute(() -> count.set(0));
            // Each reply costs more than a turn, and the others have arrived by its end.
            long endNanos = System.nanoTime() + Duration.ofMillis(30).toNanos();
            while (answered.getCount() > 0 || System.nanoTime() - endNanos < 0) {
              Thread.onSpinWait();
            }
          };
      try {
        for (int i = 0; i < connections; i++) {
          String address = "127.0.1." + (i + 1);
          Socket socket;
          try (ServerSocket host =
              new ServerSocket(server.getLocalPort(), 0, InetAddress.ofLiteral(address))) {
            host.setSoTimeout(30_000);
            rig.engine.offer(rig.message("ada@[" + address + "]"));
            socket = host.accept();
          }
          sockets.add(socket);
          socket
              .getOutputStream()
              .write("220 host\r\n250-host\r\n250 PIPELINING\r\n".getBytes(US_ASCII));
          BufferedReader in =
              new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
          assertThat(in.lines().anyMatch("DATA"::equals)).isTrue();
        }
        for (Socket socket : sockets) {
          socket
              .getOutputStream()
              .write("250 ok\r\n550 5.1.1 unknown\r\n554 none\r\n".getBytes(US_ASCII));
        }
        answered.countDown();
        assertThat(rig.await(connections)).allMatch(Outcome.Bounced.class::isInstance);
      } finally {
        answered.countDown();
        for (Socket socket : sockets) {
          socket.close();
        }
      }
      assertThat(mostInRow.get()).isEqualTo(1);
    }
  }
}
