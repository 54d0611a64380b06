package io.mailraft.queue.model;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.value.AccountIds;
import java.util.Optional;

/**
 * The owner of a message: the account that submitted it.
 *
 * <p>An envelope has one field for the user. It holds the {@linkplain AccountIds id} of an
 * authenticated account, or the name that a trusted client gave for its own user. A leading colon
 * marks the second kind, because no id begins with one. A client can therefore not make somebody
 * else the owner.
 */
public final class MessageOwner {
  private static final String UNVERIFIED = ":";

  private MessageOwner() {}

  /**
   * Returns the id of the account that owns a message; empty if a client without an account sent
   * it.
   */
  public static Optional<String> of(Envelope envelope) {
    String user = envelope.getUser();
    return user.isEmpty() || user.startsWith(UNVERIFIED) ? Optional.empty() : Optional.of(user);
  }

  /**
   * Returns the value for the envelope of a user whom a client named without authentication.
   *
   * @param name may be empty
   */
  public static String unverified(String name) {
    return name.isEmpty() ? "" : UNVERIFIED + name;
  }

  /** Returns the name of the user, verified or not, for people to read; empty if none. */
  public static String userName(Envelope envelope) {
    return userName(envelope.getUser());
  }

  /** Returns the name in a value of the envelope's field. */
  public static String userName(String user) {
    return user.startsWith(UNVERIFIED)
        ? user.substring(UNVERIFIED.length())
        : AccountIds.name(user);
  }
}
