package io.mailraft.api.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Name of the user who runs a command, as a note for others. It is not authenticated. */
public final class CurrentUser {
  /** Read instead of looked up, because a lookup can wait for a name server. */
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  private CurrentUser() {}

  /** Returns USER@HOST. */
  public static String name() {
    String host;
    try {
      host = Files.readString(HOST_NAME).strip();
    } catch (IOException e) {
      host = "localhost";
    }
    return System.getProperty("user.name") + "@" + host;
  }
}
