package io.mailraft.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.security.auth.ClientConnection;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionShedderTest {
  @Test
  void garbage_closes_no_connection_if_the_jvm_ignores_requests_to_collect_it() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:+DisableExplicitGC",
                "-Xms256m",
                "-Xmx256m",
                "-Xmn252m",
                "-XX:SurvivorRatio=100",
                "-cp",
                System.getProperty("java.class.path"),
                HeapOfGarbage.class.getName())
            .redirectErrorStream(true)
            .start();
    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("checked")
        .doesNotContain("closed");
  }

  /** Program that checks a heap which is full of garbage. */
  static final class HeapOfGarbage {
    static volatile byte[] garbage = {};

    static void main() {
      ClientConnection connection =
          new ClientConnection(InetAddress.getLoopbackAddress(), () -> IO.println("closed"));
      ConnectionShedder shedder =
          new ConnectionShedder(() -> List.of(connection), new SimpleMeterRegistry());
      Runtime runtime = Runtime.getRuntime();
      while (runtime.freeMemory() > 0.07 * runtime.maxMemory()) {
        garbage = new byte[1024];
      }
      var _ = shedder.check();
      IO.println("checked");
    }
  }
}
