package io.mailraft.security.secrets;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Random key that all nodes share. It is a secret of the cluster, which the first node that needs
 * it creates.
 *
 * <p>The lock is held while the key is read, and until a new key is committed. Users of the key do
 * not take it.
 */
public final class GeneratedKey {
  /** Interval for {@link #refresh}. */
  public static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(GeneratedKey.class);
  private static final int KEY_BYTES = 32;
  private static final int FAILURES_LOGGED = 10;

  private final SecretStore secrets;
  private final String name;
  private final String consequence;
  private volatile Optional<byte[]> key = Optional.empty();

  /** Rounds in which the key could not be read. Nodes that have just started need a few. */
  private int failures;

  /**
   * @param name name of the secret
   * @param consequence what happens without the key, for the log
   */
  public GeneratedKey(SecretStore secrets, String name, String consequence) {
    this.secrets = secrets;
    this.name = name;
    this.consequence = consequence;
  }

  /** Returns the key of the last refresh; empty if it was missing or unreadable. Does not block. */
  public Optional<byte[]> get() {
    return key;
  }

  /** Reads the key from the replica of this node; empty if it is missing or unreadable. */
  public Optional<byte[]> read() {
    try {
      return secrets.get(name);
    } catch (IOException | RuntimeException e) {
      LOG.debug("key not read secret={}", name, e); // A lasting failure is logged by refresh.
      return Optional.empty();
    }
  }

  /**
   * Reads the key again.
   *
   * @param create whether a missing key is created
   */
  public synchronized void refresh(boolean create) {
    try {
      Optional<byte[]> stored = secrets.get(name);
      if (stored.isEmpty() && create) {
        byte[] created = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(created);
        var _ = secrets.create(name, created); // Another node can have been faster.
        stored = secrets.get(name);
      }
      key = stored;
      failures = 0;
    } catch (IOException | SecretsUnavailableException | RuntimeException e) {
      key = Optional.empty();
      failures++;
      if (failures == FAILURES_LOGGED) {
        LOG.warn("{}: {}", consequence, e.getMessage());
      }
    }
  }
}
