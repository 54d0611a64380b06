package io.mailraft.torture.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Faults of a process that syncs a file for each line that it reads. */
@Needs({Prerequisite.STRACE, Prerequisite.PYTHON})
class SyscallFaultTest {
  @TempDir private Path directory;

  /** Uses Python, because the traced process itself must make the calls. */
  private Process syncer() throws IOException {
    return new ProcessBuilder(
            "python3",
            "-c",
            """
            import os, sys
            fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
            print("up", flush=True)
            for line in sys.stdin:
                try:
                    os.fdatasync(fd)
                    print("synced", flush=True)
                except OSError as e:
                    print(e.errno, flush=True)
            """,
            directory.resolve("file").toString())
        .start();
  }

  private static String sync(Process syncer, BufferedReader answers) throws IOException {
    syncer.getOutputStream().write('\n');
    syncer.getOutputStream().flush();
    return answers.readLine();
  }

  @Test
  void only_the_nth_call_fails_and_none_after_closing() throws Exception {
    Process syncer = syncer();
    try {
      BufferedReader answers = syncer.inputReader();
      assertThat(answers.readLine()).isEqualTo("up");
      try (SyscallFault fault = SyscallFault.failing(syncer.pid(), "fdatasync", "EIO", 2)) {
        assertThat(sync(syncer, answers)).isEqualTo("synced");
        assertThat(sync(syncer, answers)).isEqualTo("5");
        assertThat(sync(syncer, answers)).isEqualTo("synced");
        assertThat(fault.injected()).isEqualTo(1);
      }
      assertThat(sync(syncer, answers)).isEqualTo("synced");
    } finally {
      syncer.destroyForcibly();
    }
  }

  @Test
  void a_slow_call_takes_at_least_its_delay() throws Exception {
    Process syncer = syncer();
    try {
      BufferedReader answers = syncer.inputReader();
      assertThat(answers.readLine()).isEqualTo("up");
      try (SyscallFault fault =
          SyscallFault.slow(syncer.pid(), "fdatasync", Duration.ofMillis(200))) {
        long begin = System.nanoTime();
        assertThat(sync(syncer, answers)).isEqualTo("synced");
        assertThat(Duration.ofNanos(System.nanoTime() - begin))
            .isGreaterThan(Duration.ofMillis(199));
        assertThat(fault.injected()).isEqualTo(1);
      }
    } finally {
      syncer.destroyForcibly();
    }
  }

  @Test
  void an_unknown_process_and_an_invalid_name_are_rejected() {
    assertThatThrownBy(() -> SyscallFault.failing(4_194_303, "fdatasync", "EIO", 1))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> SyscallFault.failing(1, "fsync; rm", "EIO", 1))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
