package io.mailraft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  /** More than a process owns, so that the allocator starts again with its first port. */
  private static final int CALLS = 7_000;

  /** Prints the ports of many calls. */
  static void main() throws IOException {
    manyPorts().forEach(System.out::println);
  }

  private static List<Integer> manyPorts() throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      ports.addAll(FreePorts.free(1));
    }
    return ports;
  }

  @Test
  void another_process_gets_other_ports() throws Exception {
    List<Integer> own = manyPorts();
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                FreePortsTest.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    List<Integer> others = other.inputReader().lines().map(Integer::valueOf).toList();

    assertThat(other.waitFor()).isZero();
    assertThat(others).hasSize(CALLS).doesNotContainAnyElementsOf(own);
  }

  @Test
  void a_port_in_use_is_skipped() throws IOException {
    try (ServerSocket busy = new ServerSocket()) {
      busy.bind(SmtpSink.loopback(FreePorts.free(1).getFirst()));

      assertThat(manyPorts()).doesNotContain(busy.getLocalPort());
    }
  }

  @Test
  void the_ports_of_one_call_differ() throws IOException {
    assertThat(FreePorts.free(500)).hasSize(500).doesNotHaveDuplicates();
  }
}
