package io.mailraft.policy.poison;

import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File that distinguishes a crash from a kill. After SIGKILL or a power cut, the file is as the
 * process has left it.
 *
 * <p>No Java code runs in a crash, and a container can lack the shell with which the JVM would run
 * a command. So others change the file:
 *
 * <ul>
 *   <li>the C library deletes it in {@code exit}, which {@link Runtime#halt} calls;
 *   <li>the JVM writes its report of a fatal error or a lack of memory into it, because the file is
 *       the {@linkplain JvmOutput output of the JVM}.
 * </ul>
 */
public final class CrashMarker {
  private static final Logger LOG = LoggerFactory.getLogger(CrashMarker.class);

  private static final String FILE = "running";

  /** Beginnings of the reports with which HotSpot ends a process. */
  private static final List<String> LAST_WORDS =
      List.of(
          "Terminating due to ",
          "# A fatal error has been detected",
          "# There is insufficient memory");

  private static final int REPORT_CHARS_MAX = 2_000;

  private CrashMarker() {}

  /** Creates an empty file. Returns whether the previous process has ended by itself. */
  static boolean renew(Path dataDirectory) throws IOException {
    Path file = dataDirectory.resolve(FILE);
    boolean hasEnded = true;
    if (Files.exists(file)) {
      if (Files.size(file) == 0) {
        return false;
      }
      Optional<String> report = report(Files.readString(file, StandardCharsets.ISO_8859_1));
      report.ifPresent(text -> LOG.warn("the previous process has crashed report=\"{}\"", text));
      hasEnded = report.isPresent();
    }
    Files.write(file, new byte[0]);
    // Without the fsyncs, a power cut could undo this, and would look like a crash.
    DurableFiles.sync(file);
    DurableFiles.sync(dataDirectory);
    return hasEnded;
  }

  /** Returns the report of a crash in the output of a JVM; empty if there is none. */
  static Optional<String> report(String output) {
    return LAST_WORDS.stream()
        .map(output::indexOf)
        .filter(start -> start >= 0)
        .findFirst()
        .map(start ->
            output.substring(start, Math.min(output.length(), start + REPORT_CHARS_MAX)).strip());
  }

  /**
   * Makes this process change the file when it ends by itself. Called once.
   *
   * @param out standard output
   * @return the stream that replaces {@code out}
   */
  public static PrintStream install(Path dataDirectory, PrintStream out) {
    Path file = dataDirectory.resolve(FILE).toAbsolutePath();
    try {
      var _ =
          CLibrary.call(
              "__cxa_atexit",
              CLibrary.function("unlink"),
              Arena.global().allocateFrom(file.toString()),
              0L);
      return JvmOutput.divertTo(file);
    } catch (IOException e) {
      LOG.warn("crashes will not be counted for poison messages error=\"{}\"", e.toString());
      return out;
    }
  }
}
