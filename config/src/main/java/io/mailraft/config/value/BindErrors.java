package io.mailraft.config.value;

import java.io.IOException;
import java.net.BindException;

/** Error messages for addresses that cannot be bound. Each names the setting to change. */
public final class BindErrors {
  private BindErrors() {}

  /**
   * Returns an exception that says why an address cannot be bound and what to do.
   *
   * @param setting the setting that has the address, like {@code smtp.listen}
   * @param failure the exception of the network library
   */
  public static IOException describe(HostPort address, String setting, Throwable failure) {
    return new IOException(
        "cannot bind " + address + ": " + reason(address, setting, failure), failure);
  }

  /** Returns whether a failure has a refused {@code bind} as a cause. */
  public static boolean isBindError(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException
          || String.valueOf(cause.getMessage()).contains("bind(..) failed")) {
        return true;
      }
    }
    return false;
  }

  private static String reason(HostPort address, String setting, Throwable failure) {
    if (has(failure, "Address already in use", 98)) {
      return "address in use; change " + setting + ", or stop the other program";
    }
    if (has(failure, "Permission denied", 13)) {
      return "only root can use ports below 1024; change "
          + setting
          + ", or start the node as root with node.user";
    }
    if (has(failure, "Cannot assign requested address", 99)) {
      return "this machine does not have the address " + address.host() + "; change " + setting;
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage() + "; check " + setting;
  }

  /** The JDK reports the text of an error, and Netty its text or only the negative number. */
  private static boolean has(Throwable failure, String text, int number) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      if (message.contains(text) || message.contains("bind(..) failed with error(-" + number)) {
        return true;
      }
    }
    return false;
  }
}
