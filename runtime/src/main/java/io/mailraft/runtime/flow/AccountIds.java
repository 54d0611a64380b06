package io.mailraft.runtime.flow;

/**
 * Ids of accounts. Everything that belongs to an account is stored under its id, so a later account
 * with the same name inherits nothing.
 *
 * <p>The id of an account of the cluster is its name, a colon and a random text, like {@code
 * shop:7kq2m4xw9d}. Other accounts are managed outside of the cluster, and their id is their name.
 * No name has a colon.
 */
public final class AccountIds {
  /** Marks the name that a trusted client gave for its own user. No id begins with it. */
  private static final String UNVERIFIED = ":";

  private AccountIds() {}

  /**
   * Marks a user name that a trusted client has given without a login, so that it is not taken for
   * an id.
   *
   * @param name may be empty
   */
  public static String unverified(String name) {
    return name.isEmpty() ? "" : UNVERIFIED + name;
  }

  /** Returns whether a text is a result of {@link #unverified}, and not empty. */
  public static boolean isUnverified(String user) {
    return user.startsWith(UNVERIFIED);
  }

  /** Returns the name in an id, or in a result of {@link #unverified}. */
  public static String userName(String user) {
    return isUnverified(user) ? user.substring(UNVERIFIED.length()) : name(user);
  }

  /** Returns the id of an account of the cluster. */
  public static String of(String name, String random) {
    return name + ':' + random;
  }

  /** Returns the name in an id. */
  public static String name(String id) {
    int colon = id.indexOf(':');
    return colon < 0 ? id : id.substring(0, colon);
  }

  /**
   * Returns whether a name ends with a colon, as {@link #exact} writes it. Operators mark a name in
   * this way if the cluster cannot list it, like that of a user of a trusted client.
   */
  public static boolean isMarked(String name) {
    return name.endsWith(":");
  }

  /** Returns a name without the colon of {@link #isMarked}. */
  public static String withoutMark(String name) {
    return isMarked(name) ? name.substring(0, name.length() - 1) : name;
  }

  /** Returns an id in a form that no name has: an id without a colon gets one at its end. */
  public static String exact(String id) {
    return id.indexOf(':') < 0 ? id + ':' : id;
  }
}
