package io.mailraft.admin.call;

/** Description of the TLS of a connection, for people. */
public final class TlsText {
  private TlsText() {}

  /**
   * Returns the description.
   *
   * @param version protocol version; empty for clear text
   * @param name name for which the certificate was verified; empty if it was not
   * @param policy why TLS was used as it was; can be empty
   */
  public static String of(String version, String cipher, String name, String policy) {
    String reason = policy.isEmpty() ? "" : " (" + policy + ")";
    if (version.isEmpty()) {
      return "clear text" + reason;
    }
    return version
        + " "
        + cipher
        + (name.isEmpty() ? ", certificate not verified" : ", certificate verified for " + name)
        + reason;
  }
}
