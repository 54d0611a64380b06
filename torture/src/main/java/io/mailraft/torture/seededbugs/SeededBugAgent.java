package io.mailraft.torture.seededbugs;

import io.mailraft.api.stored.StoredDelivery;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/**
 * Java agent that adds one seeded bug to a node. If the bug does not fit the code, the agent ends
 * the process immediately. Otherwise the checks would run without the bug, and their result would
 * prove nothing.
 */
public final class SeededBugAgent {
  private static final int EXIT_CANNOT_PATCH = 99;
  private static final int EXIT_SEEDED_BUG = 98;
  private static final int ATTEMPTS_MAX = 150;
  private static final int FILES_PER_ATTEMPT = 2;
  private static final int CALLS_PER_DROP = 30;
  private static final int ALARM_PERIOD_SECONDS = 12;
  private static final int ALARM_SECONDS = 3;
  private static final List<FileInputStream> LEAKED = new ArrayList<>();
  private static final AtomicInteger ATTEMPTS = new AtomicInteger();
  private static final AtomicInteger CALLS = new AtomicInteger();

  private SeededBugAgent() {}

  /**
   * Writes the jar file of the agent. The jar contains only a manifest that refers to the location
   * of this class, so that the classpath of the nodes does not need this module.
   *
   * @return JVM option that loads the agent
   */
  public static String option(SeededBug seededBug, Path directory) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", SeededBugAgent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    attributes.put(
        Attributes.Name.CLASS_PATH,
        SeededBugAgent.class.getProtectionDomain().getCodeSource().getLocation().toString());
    Path jar = Files.createTempFile(directory, "agent-", ".jar");
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    return "-javaagent:" + jar + "=" + seededBug.label();
  }

  /** Returns the lines that the agent writes to stderr, one after each class that it changes. */
  public static List<String> logMarks(SeededBug seededBug) {
    return seededBug.classNames().stream().map(name -> logMark(seededBug, name)).toList();
  }

  private static String logMark(SeededBug seededBug, String className) {
    return "seeded bug " + seededBug.label() + " added to " + className;
  }

  /** Starts the agent. The JVM calls this method before the main method of the node. */
  public static void premain(String argument, Instrumentation instrumentation) {
    try {
      SeededBug seededBug = SeededBug.parse(argument);
      instrumentation.addTransformer(new Transformer(seededBug), true);
      for (Class<?> loaded : instrumentation.getAllLoadedClasses()) {
        if (seededBug.classNames().contains(loaded.getName())) {
          instrumentation.retransformClasses(loaded);
        }
      }
    } catch (IllegalArgumentException | UnmodifiableClassException e) {
      abort(e);
    }
  }

  private static void abort(Throwable e) {
    System.err.println("cannot add the seeded bug: " + e);
    // No shutdown hooks: the node has either not started, or runs with incomplete code.
    Runtime.getRuntime().halt(EXIT_CANNOT_PATCH);
  }

  /**
   * Opens files and never closes them. Called by the changed code of {@link SeededBug#LEAK_FILES}.
   */
  public static void leakFiles() {
    synchronized (LEAKED) {
      try {
        for (int i = 0; i < FILES_PER_ATTEMPT; i++) {
          LEAKED.add(new FileInputStream("/dev/null"));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Ends the process after a number of attempts. Called by the changed code of {@link
   * SeededBug#END_BY_ITSELF}.
   */
  public static void exitAfterAttempts() {
    if (ATTEMPTS.incrementAndGet() >= ATTEMPTS_MAX) {
      Runtime.getRuntime().halt(EXIT_SEEDED_BUG);
    }
  }

  /**
   * Counts an outcome or an event, and returns whether it is dropped. Called by the changed code of
   * {@link SeededBug#DROP_OUTCOME} and {@link SeededBug#SKIP_EVENTS}.
   */
  public static boolean drops() {
    return CALLS.incrementAndGet() % CALLS_PER_DROP == 0;
  }

  /**
   * Throws an exception for the recipient in a system property, or for all if it is not set. Called
   * by the changed code of {@link SeededBug#FAIL_IN_APPLY}.
   */
  public static void failFor(StoredDelivery row, String property) {
    if (row.getAddress().equals(System.getProperty(property, row.getAddress()))) {
      throw new IllegalStateException("seeded bug");
    }
  }

  /** Called by the changed code of {@link SeededBug#RETRY_RELEASES}. */
  public static String releaseForRetry(String operation) {
    return operation.equals("retry") ? "release" : operation;
  }

  /**
   * Replaces the first detector of a node. Called by the changed code of {@link
   * SeededBug#FALSE_ALARM}.
   */
  public static Supplier<Optional<String>> flappingDetector(Supplier<Optional<String>> detector) {
    if (CALLS.incrementAndGet() > 1) {
      return detector;
    }
    // All nodes of a machine have the same monotonic clock, so they are healthy at the same time.
    return () ->
        Math.floorMod(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime()), ALARM_PERIOD_SECONDS)
                < ALARM_SECONDS
            ? Optional.of("seeded bug")
            : Optional.empty();
  }

  private static final class Transformer implements ClassFileTransformer {
    private final SeededBug seededBug;

    /** A copy, because the search must not load a class: that would call this transformer again. */
    private final List<String> classNames;

    Transformer(SeededBug seededBug) {
      this.seededBug = seededBug;
      this.classNames = List.copyOf(seededBug.classNames());
    }

    @Override
    public byte @Nullable [] transform(
        @Nullable ClassLoader loader,
        String name,
        @Nullable Class<?> redefined,
        @Nullable ProtectionDomain domain,
        byte[] bytes) {
      String className = name.replace('/', '.');
      if (!classNames.contains(className)) {
        return null;
      }
      try {
        byte[] changed =
            BytecodePatch.apply(
                seededBug,
                className,
                bytes,
                loader == null ? ClassLoader.getSystemClassLoader() : loader);
        System.err.println(logMark(seededBug, className));
        return changed;
      } catch (RuntimeException e) {
        abort(e);
        return null;
      }
    }
  }
}
