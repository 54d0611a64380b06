package io.mailraft.demo.cluster;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Launcher of the processes of nodes. */
@FunctionalInterface
public interface NodeLauncher {

  /**
   * Returns a process builder for a node with this config file and these additional JVM options.
   */
  ProcessBuilder launch(Path configFile, List<String> javaOptions);

  /**
   * Returns a launcher that uses the script {@code mailraft}. If the script has started this JVM,
   * the nodes run the last build. Otherwise, as in tests, they run the classes of this JVM, with an
   * ahead-of-time cache ({@link AotCache}). The script does not build anything.
   *
   * @throws IllegalStateException if the script cannot be found
   */
  static NodeLauncher script() {
    Optional<String> home = Optional.ofNullable(System.getenv("MAILRAFT_HOME"));
    String root = home.orElseGet(() -> System.getProperty("mailraft.root", ""));
    Path script = Path.of(root, "mailraft");
    if (root.isEmpty() || !Files.isExecutable(script)) {
      throw new IllegalStateException(
          "cannot find the script mailraft: set MAILRAFT_HOME to the directory that holds it");
    }
    if (home.isPresent()) {
      return (configFile, javaOptions) -> process(script, configFile, javaOptions);
    }
    List<Path> classes = classesOfNodes();
    NodeLauncher withoutCache =
        (configFile, javaOptions) -> {
          ProcessBuilder builder = process(script, configFile, javaOptions);
          builder
              .environment()
              .put(
                  "MAILRAFT_CLASSPATH",
                  String.join(File.pathSeparator, classes.stream().map(Path::toString).toList()));
          return builder;
        };
    return (configFile, javaOptions) -> {
      List<String> options = new ArrayList<>(AotCache.options(classes, withoutCache));
      options.addAll(javaOptions);
      return withoutCache.launch(configFile, options);
    };
  }

  /**
   * Returns a launcher that runs the last build of another source tree, or an unpacked package.
   *
   * @param directory directory with the script {@code mailraft}
   * @throws IllegalArgumentException if there is no such script, or if the source tree was not
   *     built
   */
  static NodeLauncher ofBuild(Path directory) {
    Path script = directory.toAbsolutePath().normalize().resolve("mailraft");
    if (!Files.isExecutable(script)) {
      throw new IllegalArgumentException("no program mailraft in " + directory);
    }
    if (Files.exists(directory.resolve("pom.xml"))
        && !Files.exists(directory.resolve("ops/target/mailraft/current/built"))) {
      throw new IllegalArgumentException(
          directory + " was not built; run \"" + script + " --version\"");
    }
    return (configFile, javaOptions) -> {
      ProcessBuilder builder = process(script, configFile, javaOptions);
      builder.environment().remove("MAILRAFT_CLASSPATH");
      return builder;
    };
  }

  private static ProcessBuilder process(Path script, Path configFile, List<String> javaOptions) {
    ProcessBuilder builder =
        new ProcessBuilder(script.toString(), "start", "-c", configFile.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("MAILRAFT_BUILD", "no");
    builder.environment().put("MAILRAFT_JAVA_OPTS", String.join(" ", javaOptions));
    return builder;
  }

  /**
   * Returns the class path of this JVM without the module of the tests, whose log configuration
   * must not apply to nodes.
   */
  private static List<Path> classesOfNodes() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty())
        .map(Path::of)
        .filter(entry -> !entry.endsWith("test-classes"))
        .filter(entry -> !entry.endsWith("system-tests/target/classes"))
        .toList();
  }
}
