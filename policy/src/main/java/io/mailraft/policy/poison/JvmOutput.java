package io.mailraft.policy.poison;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Diversion of what the JVM itself prints into a file, where it outlasts a crash. A thread copies
 * it to the standard output, so that thread dumps still appear there. Java code bypasses the file.
 */
final class JvmOutput {
  private static final Logger LOG = LoggerFactory.getLogger(JvmOutput.class);

  private static final int STDOUT = 1;

  /** {@code O_WRONLY | O_APPEND} of Linux. */
  private static final int APPEND = 0x401;

  private static final Duration COPY_INTERVAL = Duration.ofSeconds(1);

  /** Size from which the file is emptied. Options like {@code -Xlog:gc} print without an end. */
  private static final int FILE_BYTES_MAX = 1 << 20;

  private JvmOutput() {}

  /** Stream that writes to a file descriptor. */
  private static final class DescriptorStream extends OutputStream {
    private final int descriptor;

    private DescriptorStream(int descriptor) {
      this.descriptor = descriptor;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment rest =
            arena.allocateFrom(
                ValueLayout.JAVA_BYTE, Arrays.copyOfRange(bytes, offset, offset + length));
        while (rest.byteSize() > 0) {
          rest = rest.asSlice(CLibrary.call("write", descriptor, rest, rest.byteSize()));
        }
      }
    }
  }

  /** Begins the diversion to an existing file. Returns the new {@link System#out}. */
  static PrintStream divertTo(Path file) throws IOException {
    PrintStream out =
        new PrintStream(
            new DescriptorStream(CLibrary.call("dup", STDOUT)), true, StandardCharsets.UTF_8);
    try (Arena arena = Arena.ofConfined()) {
      int opened = CLibrary.call("open", arena.allocateFrom(file.toString()), APPEND);
      var _ = CLibrary.call("dup2", opened, STDOUT);
    }
    System.setOut(out);
    Thread.ofPlatform().name("jvm-output").daemon().start(() -> copy(file, out));
    return out;
  }

  private static void copy(Path file, PrintStream out) {
    try (FileChannel channel = FileChannel.open(file, READ, WRITE)) {
      while (true) {
        byte[] added = Channels.newInputStream(channel).readAllBytes();
        out.write(added);
        // Threads still run while the JVM reports a fatal error.
        if (CrashMarker.report(new String(added, StandardCharsets.ISO_8859_1)).isPresent()) {
          return;
        }
        if (channel.position() > FILE_BYTES_MAX) {
          channel.truncate(0);
        }
        LockSupport.parkNanos(COPY_INTERVAL.toNanos());
      }
    } catch (IOException e) {
      LOG.warn("output of the JVM stays in its file file={} error=\"{}\"", file, e.toString());
    }
  }
}
