package io.mailraft.config.node;

import io.mailraft.config.value.HostNames;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** Host name of this machine. */
final class LocalHostName {
  private static final Path KERNEL = Path.of("/proc/sys/kernel/hostname");
  private static final String FALLBACK = "localhost";

  private LocalHostName() {}

  /** Returns the name of this machine if it is a valid host name, else {@code localhost}. */
  static String get() {
    return usable(read());
  }

  static String usable(String name) {
    return HostNames.isName(name) ? name : FALLBACK;
  }

  private static String read() {
    try {
      // Read first because the Java API can block on a DNS lookup.
      if (Files.isReadable(KERNEL)) {
        return Files.readString(KERNEL).strip();
      }
      return InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      return FALLBACK; // The machine's name does not resolve.
    }
  }
}
