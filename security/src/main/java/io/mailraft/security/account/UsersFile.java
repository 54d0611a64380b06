package io.mailraft.security.account;

import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Accounts of a users file, as of its last valid version. */
public final class UsersFile {
  private static final int FILE_BYTES_MAX = 32 << 20;

  private final Path file;
  private volatile Users users;

  /** Accounts of the file, and the number of reloads. */
  private record Users(Map<String, UserEntry> byName, List<PasswordHash> hashes, long generation) {
    Users(Map<String, UserEntry> byName, long generation) {
      this(byName, byName.values().stream().map(UserEntry::hash).toList(), generation);
    }
  }

  /**
   * Reads the file.
   *
   * @throws IOException if the file is invalid or unreadable; the message names file and line
   */
  public UsersFile(Path file) throws IOException {
    this.file = file;
    this.users = new Users(read(file), 0);
  }

  /**
   * Reads the file again. The previous accounts stay in use if the new content is invalid.
   *
   * @throws IOException if the file is invalid or unreadable
   */
  public void reload() throws IOException {
    users = new Users(read(file), users.generation + 1);
  }

  public Optional<UserEntry> find(String name) {
    return Optional.ofNullable(users.byName.get(name));
  }

  /**
   * Returns the hash of some account. The hash is checked for names that are not in the file, so
   * that the check takes as long as for a name in the file.
   *
   * @param seed selects the account; it must be constant for a name and unpredictable for clients
   */
  public Optional<PasswordHash> anyHash(int seed) {
    List<PasswordHash> hashes = users.hashes;
    return hashes.isEmpty()
        ? Optional.empty()
        : Optional.of(hashes.get(Math.floorMod(seed, hashes.size())));
  }

  /** Returns a number that changes with each reload. */
  public long generation() {
    return users.generation;
  }

  public int count() {
    return users.byName.size();
  }

  public Stream<Account> accounts() {
    return users.byName.values().stream().map(UserEntry::account);
  }

  /** Reads the lines of a users file, without parsing them. */
  private static List<String> lines(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + ": is a directory; expected a users file");
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(FILE_BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      Path path = file.toAbsolutePath();
      throw new IOException(
          path + ": no such file; create it with \"htpasswd -c -B -C 10 " + path + " NAME\"", e);
    } catch (AccessDeniedException e) {
      throw new IOException(file + ": permission denied", e);
    }
    if (bytes.length > FILE_BYTES_MAX) {
      throw new IOException(file + ": larger than " + FILE_BYTES_MAX + " bytes");
    }
    try {
      return TextFiles.of(bytes).lines().toList();
    } catch (TextFiles.NotTextException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  private static Map<String, UserEntry> read(Path file) throws IOException {
    Map<String, UserEntry> byName = new HashMap<>();
    int number = 0;
    for (String line : lines(file)) {
      number++;
      try {
        Optional<UserEntry> user = UserEntry.parse(line);
        if (user.isPresent() && byName.putIfAbsent(user.get().name(), user.get()) != null) {
          throw new IllegalArgumentException(
              "duplicate account " + user.get().name() + "; keep one line");
        }
      } catch (IllegalArgumentException e) {
        throw new IOException(file + ":" + number + ": " + e.getMessage(), e);
      }
    }
    return byName;
  }
}
