package io.mailraft.harness;

import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Observer of the programs that this process starts. All programs are foreign, except those of the
 * JDK, the launcher {@code mailraft}, and a shell that only sends a signal.
 */
final class ForeignPrograms {
  /** {@link ProcessBuilder#start} reports each process to this logger, on the calling thread. */
  private static final Logger STARTS = Logger.getLogger(ProcessBuilder.class.getName());

  private static final Pattern COMMAND = Pattern.compile("cmd: (\"([^\"]*)\".*)", Pattern.DOTALL);
  private static final Pattern SIGNAL =
      Pattern.compile("\"/bin/sh\" \"-c\" \"kill -[A-Z]+ [0-9]+\"");

  /** Script with which RocksDB selects its native library, also in each node. */
  private static final String LIBC_PROBE = "\"ldd /usr/bin/env | grep -q musl\"";

  private static final ScopedValue<Boolean> UNOBSERVED = ScopedValue.newInstance();

  private ForeignPrograms() {}

  /** Passes the name of each foreign program to the consumer, on the thread that has started it. */
  static void observe(Consumer<String> onStart) {
    STARTS.setLevel(Level.ALL);
    STARTS.setFilter(record -> {
      Matcher command = COMMAND.matcher(record.getMessage());
      if (!command.find()) {
        throw new AssertionError("unknown log format of the JDK: " + record.getMessage());
      }
      if (!UNOBSERVED.isBound()
          && !isOwn(Path.of(command.group(2)))
          && !command.group(1).endsWith(LIBC_PROBE)
          && !SIGNAL.matcher(command.group(1)).matches()) {
        onStart.accept(command.group(2));
      }
      return false;
    });
  }

  /** Runs an action of the harness, whose programs belong to no test. */
  static <T> T unobserved(Supplier<T> action) {
    return ScopedValue.where(UNOBSERVED, true).call(action::get);
  }

  private static boolean isOwn(Path program) {
    return program.startsWith(System.getProperty("java.home")) || program.endsWith("mailraft");
  }
}
