package io.mailraft.system.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.testkit.cluster.NodeLauncher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The previous release, built from this repository's history. The build takes minutes and is kept
 * in the user's cache directory.
 */
public final class PreviousRelease {
  /**
   * Commit of the release with which this version must be compatible in one cluster. Changed at
   * each release.
   */
  private static final String COMMIT = "ed54e60d4ef279630a3895d1964d924e2784820a";

  /**
   * Text with which this release refuses data in a newer format. This is a release without format
   * levels. Later ones name the version that they need: "or newer".
   */
  public static final String REFUSAL = "holds an applied position of";

  private static final long BUILD_MINUTES_MAX = 20;

  private PreviousRelease() {}

  /** Starts nodes of the previous release. Skips the test if the history does not hold it. */
  public static NodeLauncher launcher() throws IOException, InterruptedException {
    NodeLauncher release = NodeLauncher.ofBuild(build());
    return (configFile, javaOptions) -> release.launch(ownConfig(configFile), javaOptions);
  }

  /** Writes a copy of a configuration without the keys that the previous release refuses. */
  private static Path ownConfig(Path configFile) {
    try {
      String settings = Files.readString(configFile).replaceAll(", anonymous: \\[[^]]*]", "");
      return Files.writeString(
          configFile.resolveSibling("previous-" + configFile.getFileName()), settings);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path build() throws IOException, InterruptedException {
    Path cache =
        Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
            .map(Path::of)
            .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"));
    Path built = cache.resolve("mailraft").resolve(COMMIT);
    if (Files.exists(built.resolve("ops/target/mailraft/current/built"))) {
      return built;
    }
    Path root = Path.of(System.getProperty("mailraft.root"));
    boolean known = run(root, "git", "cat-file", "-e", COMMIT + "^{commit}") == 0;
    assumeTrue(
        known,
        "skipped: the git history of "
            + root
            + " does not hold the previous release "
            + COMMIT
            + "; fetch it with \"git fetch --unshallow\"");
    Files.createDirectories(built);
    String unpack = "git archive " + COMMIT + " | tar -x -C \"$1\"";
    check(run(root, "bash", "-o", "pipefail", "-c", unpack, "bash", built.toString()), built);
    check(run(built, "./mailraft", "--version"), built);
    return built;
  }

  private static void check(int status, Path built) {
    if (status != 0) {
      throw new IllegalStateException(
          "the previous release cannot be built in " + built + ": exit status " + status);
    }
  }

  private static int run(Path directory, String... command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(List.of(command)).directory(directory.toFile()).inheritIO().start();
    if (!process.waitFor(BUILD_MINUTES_MAX, TimeUnit.MINUTES)) {
      process.destroy();
      throw new IllegalStateException(
          String.join(" ", command) + " took more than " + BUILD_MINUTES_MAX + " minutes");
    }
    return process.exitValue();
  }
}
