package io.mailraft.security.account;

import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.auth.PluginLogins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/** Settings, accounts and certificates for tests of access control. */
public final class AccessFixtures {
  private static final int BCRYPT_COST_MIN = 4;

  private AccessFixtures() {}

  /** Returns access settings with defaults for everything else. */
  public static AccessConfig access(Optional<Path> users) {
    return access(users, 20, 100);
  }

  public static AccessConfig access(Optional<Path> users, int perAddress, int perAccount) {
    return new AccessConfig(
        users, Duration.ofSeconds(30), perAddress, perAccount, Duration.ofMinutes(10), 2);
  }

  /** Returns an authenticator of a node whose cluster has no accounts. */
  public static Authenticator authenticator(
      AccessConfig config, PluginLogins hooks, FileWatcher watcher, LongSupplier nanoTime)
      throws IOException {
    return new Authenticator(
        config, watcher, ClusterAccounts.none(), hooks, InstantSource.system(), nanoTime);
  }

  /** Adds an account with the cheapest hash, because tests check many passwords. */
  public static void add(Path file, String name, String password) throws IOException {
    add(file, name, password, "");
  }

  /** Adds an account with the right {@code trustRouting}, and with the cheapest hash. */
  public static void addTrusted(Path file, String name, String password) throws IOException {
    add(file, name, password, "trustRouting");
  }

  /**
   * Adds or replaces an account, with the cheapest hash.
   *
   * @param rights as in the file, like {@code read,operate}; can be empty
   */
  public static void add(Path file, String name, String password, String rights)
      throws IOException {
    String hash =
        OpenBSDBCrypt.generate(
            password.toCharArray(), new byte[PasswordHash.SALT_BYTES], BCRYPT_COST_MIN);
    List<String> lines = new ArrayList<>(Files.exists(file) ? Files.readAllLines(file) : List.of());
    lines.removeIf(line -> line.startsWith(name + ":"));
    lines.add(name + ":" + hash + (rights.isEmpty() ? "" : ":" + rights));
    // An authenticator can read the file at any time.
    Path next = Files.write(file.resolveSibling(file.getFileName() + ".new"), lines);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Creates a certificate for 127.0.0.1. */
  public static PeerCertificate certificate(Path directory) throws IOException {
    return PeerCertificate.make(directory, List.of("127.0.0.1"));
  }

  /** Returns the certificate files for a listener. */
  public static ListenerCertificate.Files pem(PeerCertificate certificate) {
    return new ListenerCertificate.Files(certificate.certificate(), certificate.key());
  }
}
