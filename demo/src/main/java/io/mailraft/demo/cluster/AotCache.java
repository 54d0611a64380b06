package io.mailraft.demo.cluster;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ahead-of-time cache for all nodes that this JVM starts, in the file that the system property
 * {@code mailraft.aot} names. If the file is missing or older than a jar of the class path, the
 * cache is created before the first node starts. The JVM creates a cache only if the class path
 * consists of jars. Test runs start many nodes, so the time saved exceeds the time for creating the
 * cache.
 */
final class AotCache {
  private static final Logger LOG = LoggerFactory.getLogger(AotCache.class);

  /** Nodes of tests run too briefly to benefit from the C2 compiler. */
  private static final String ONE_COMPILER = "-XX:TieredStopAtLevel=1";

  /** The default without C2 is so small that growing code causes full collections. */
  private static final String CODE_SPACE = "-XX:ReservedCodeCacheSize=240m";

  /** A second node would cost more than its classes save later. */
  private static final int NODES = 1;

  /** Number of messages during which a node loads all classes for relaying mail. */
  private static final int MESSAGES = 20;

  /** Whether each cache file can be used. Each file is tried only once. */
  private static final Map<Path, Boolean> USABLE = new ConcurrentHashMap<>();

  private AotCache() {}

  /**
   * Returns the JVM options for nodes.
   *
   * @param classes class path of the nodes
   * @param launcher starts nodes without a cache
   */
  static List<String> options(List<Path> classes, NodeLauncher launcher) {
    return Optional.ofNullable(System.getProperty("mailraft.aot"))
        .filter(name -> !name.isEmpty())
        .map(Path::of)
        .filter(_ -> classes.stream().allMatch(Files::isRegularFile))
        .filter(file ->
            USABLE.computeIfAbsent(
                file, cache -> isFresh(cache, classes) || create(cache, classes, launcher)))
        .map(file -> List.of(ONE_COMPILER, CODE_SPACE, "-XX:AOTCache=" + file))
        .orElse(List.of(ONE_COMPILER, CODE_SPACE));
  }

  private static boolean isFresh(Path cache, List<Path> classes) {
    return Files.exists(cache)
        && classes.stream()
            .allMatch(jar -> jar.toFile().lastModified() < cache.toFile().lastModified());
  }

  /**
   * Creates the cache, unless another JVM of the same build has done so. Returns whether it exists.
   */
  private static boolean create(Path cache, List<Path> classes, NodeLauncher launcher) {
    Path lock = cache.resolveSibling(cache.getFileName() + ".lock");
    try (FileChannel file =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = file.lock()) {
      if (!isFresh(cache, classes)) {
        AotTraining.train(
            cache,
            Optional.empty(),
            (configFile, javaOptions) ->
                launcher.launch(
                    configFile,
                    Stream.concat(Stream.of(ONE_COMPILER), javaOptions.stream()).toList()),
            NODES,
            MESSAGES);
      }
      return true;
    } catch (IOException | TimeoutException e) {
      LOG.warn("cannot create AOT cache, nodes start without it file={}", cache, e);
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
