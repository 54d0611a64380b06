package io.mailraft.policy.poison;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File that distinguishes a crash from a kill. A process that ends by itself deletes the file.
 * After SIGKILL or a power cut, the file is still there.
 *
 * <p>No Java code runs in a crash, so others delete the file:
 *
 * <ul>
 *   <li>the C library, in {@code exit}, which {@link Runtime#halt} calls;
 *   <li>the commands that the start script gives to the JVM for a fatal error and for a lack of
 *       memory. They find the path in an environment variable.
 * </ul>
 */
public final class CrashMarker {
  private static final Logger LOG = LoggerFactory.getLogger(CrashMarker.class);

  private static final String FILE = "running";
  private static final String VARIABLE = "MAILRAFT_RUNNING_FILE";

  private CrashMarker() {}

  /** Creates the file. Returns whether it was missing. */
  static boolean renew(Path dataDirectory) throws IOException {
    Path file = dataDirectory.resolve(FILE);
    if (Files.exists(file)) {
      return false;
    }
    Files.createFile(file);
    // Without the fsync, a power cut could remove the file, and would look like a crash.
    DurableFiles.sync(dataDirectory);
    return true;
  }

  /** Makes this process delete the file when it ends by itself. Called once. */
  @SuppressWarnings("restricted")
  public static void deleteAtExit(Path dataDirectory) {
    try {
      Linker linker = Linker.nativeLinker();
      SymbolLookup libc = linker.defaultLookup();
      MemorySegment path =
          Arena.global().allocateFrom(dataDirectory.resolve(FILE).toAbsolutePath().toString());
      int registered =
          (int)
              linker
                  .downcallHandle(
                      libc.findOrThrow("__cxa_atexit"),
                      FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, ADDRESS))
                  .invokeExact(libc.findOrThrow("unlink"), path, MemorySegment.NULL);
      int exported =
          (int)
              linker
                  .downcallHandle(
                      libc.findOrThrow("setenv"),
                      FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, JAVA_INT))
                  .invokeExact(Arena.global().allocateFrom(VARIABLE), path, 1);
      if (registered != 0 || exported != 0) {
        throw new IllegalStateException("the C library has refused the call");
      }
    } catch (Throwable e) { // Method handles declare it.
      LOG.warn("crashes will not be counted for poison messages error=\"{}\"", e.toString());
    }
  }
}
