package io.mailraft.config.node;

import java.nio.file.Path;
import java.util.Optional;

/** Directory of the user who runs the node, for files that several nodes of a machine share. */
public final class UserDirectory {
  private UserDirectory() {}

  /**
   * Returns the directory {@code ~/.mailraft}, which may be missing or not writable. The admin
   * client looks for tokens in the same directory.
   */
  public static Path path() {
    String home =
        Optional.ofNullable(System.getenv("HOME"))
            .filter(text -> !text.isEmpty())
            .orElseGet(() -> System.getProperty("user.home"));
    return Path.of(home, ".mailraft");
  }
}
