package io.mailraft.api;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Locations of the token that the admin port of a node requires, as gRPC metadata {@code
 * authorization: Bearer TOKEN}.
 */
public final class AdminTokenFiles {
  /** Environment variable that names another file to the commands. */
  public static final String VARIABLE = "MAILRAFT_TOKEN_FILE";

  private AdminTokenFiles() {}

  /** Returns the file in a node's data directory. */
  public static Path inDataDirectory(Path dataDirectory) {
    return dataDirectory.resolve("admin.token");
  }

  /**
   * Returns the files in the home directory of the node's user, the most specific one first.
   * Several nodes of a machine can use the same port on different addresses. The file without the
   * address is for clients that name the node differently, such as {@code localhost}.
   */
  public static List<Path> inUserDirectory(String host, int port) {
    return List.of(
        userDirectory().resolve("admin-" + host + "-" + port + ".token"),
        userDirectory().resolve("admin-" + port + ".token"));
  }

  /** Returns the directory {@code ~/.mailraft}, which may be missing or not writable. */
  public static Path userDirectory() {
    String home =
        Optional.ofNullable(System.getenv("HOME"))
            .filter(text -> !text.isEmpty())
            .orElseGet(() -> System.getProperty("user.home"));
    return Path.of(home, ".mailraft");
  }
}
