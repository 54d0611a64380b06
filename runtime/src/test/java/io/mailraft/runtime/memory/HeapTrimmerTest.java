package io.mailraft.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  @Test
  void old_garbage_returns_to_the_system() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:-ShrinkHeapInSteps",
                "-Xms32m",
                "-Xmn16m",
                "-Xmx512m",
                "-cp",
                System.getProperty("java.class.path"),
                GrownHeap.class.getName())
            .redirectErrorStream(true)
            .start();
    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("large, then small");
  }

  /** Program that trims a heap whose data has become garbage. */
  static final class GrownHeap {
    static volatile byte[] data = new byte[200 << 20];

    static void main() {
      data = new byte[0];
      String before = size();
      new HeapTrimmer().trim();
      IO.println(before + ", then " + size());
    }

    private static String size() {
      return Runtime.getRuntime().totalMemory() > 100 << 20 ? "large" : "small";
    }
  }
}
