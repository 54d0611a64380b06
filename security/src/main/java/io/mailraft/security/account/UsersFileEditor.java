package io.mailraft.security.account;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Editor of the accounts in a users file. All other lines, including comments, stay as they are.
 * The file is replaced atomically: readers see the old or the new file, even after a crash.
 */
final class UsersFileEditor {
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private final Path file;

  UsersFileEditor(Path file) {
    this.file = file.toAbsolutePath().normalize();
  }

  /** Returns the absolute path of the file. */
  Path file() {
    return file;
  }

  /** Returns the accounts in the order of the file. */
  List<UserEntry> users() throws IOException {
    List<UserEntry> users = new ArrayList<>();
    int number = 0;
    for (String line : UsersFile.lines(file)) {
      number++;
      parse(line, number).ifPresent(users::add);
    }
    return users;
  }

  /** Adds or replaces the line of an account. Returns whether the account existed. */
  boolean put(String name, String line) throws IOException {
    List<String> lines = Files.exists(file) ? UsersFile.lines(file) : List.of();
    List<String> changed = new ArrayList<>();
    boolean exists = false;
    int number = 0;
    for (String old : lines) {
      number++;
      boolean same = parse(old, number).filter(user -> user.name().equals(name)).isPresent();
      changed.add(same ? line : old);
      exists |= same;
    }
    if (!exists) {
      changed.add(line);
    }
    write(changed);
    return exists;
  }

  /** Removes an account. Returns whether it existed. */
  boolean remove(String name) throws IOException {
    List<String> kept = new ArrayList<>();
    List<String> lines = UsersFile.lines(file);
    int number = 0;
    for (String line : lines) {
      number++;
      if (parse(line, number).filter(user -> user.name().equals(name)).isEmpty()) {
        kept.add(line);
      }
    }
    if (kept.size() == lines.size()) {
      return false;
    }
    write(kept);
    return true;
  }

  private Optional<UserEntry> parse(String line, int number) throws IOException {
    try {
      return UserEntry.parse(line);
    } catch (IllegalArgumentException e) {
      throw new IOException(file + ":" + number + ": " + e.getMessage(), e);
    }
  }

  private void write(List<String> lines) throws IOException {
    Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
    Path folder = Optional.ofNullable(target.getParent()).orElse(Path.of("/"));
    Set<PosixFilePermission> permissions =
        Files.exists(target) ? Files.getPosixFilePermissions(target) : OWNER_ONLY;
    Path temporary =
        Files.createTempFile(
            folder, ".users", ".tmp", PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    try {
      byte[] text =
          (String.join("\n", lines) + (lines.isEmpty() ? "" : "\n"))
              .getBytes(StandardCharsets.UTF_8);
      try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
        ByteBuffer bytes = ByteBuffer.wrap(text);
        while (bytes.hasRemaining()) {
          channel.write(bytes);
        }
        // The content must be on disk before the rename. Otherwise a crash could leave an empty or
        // incomplete file under the final name.
        channel.force(true);
      }
      if (Files.exists(target)) {
        keepOwner(target, temporary);
      }
      Files.setPosixFilePermissions(temporary, permissions);
      Files.move(
          temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Copies owner and group, so that the node's user can still read a file that root has edited. */
  private static void keepOwner(Path from, Path to) throws IOException {
    if (!Files.getOwner(to).equals(Files.getOwner(from))) {
      Files.setOwner(to, Files.getOwner(from));
    }
    Object group = Files.getAttribute(from, "posix:group");
    if (!Files.getAttribute(to, "posix:group").equals(group)) {
      Files.setAttribute(to, "posix:group", group);
    }
  }
}
