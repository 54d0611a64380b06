package io.mailraft.runtime.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;

/**
 * Operations on files and directories that only the user of this process can read: secrets and
 * mail.
 */
public final class PrivateFiles {
  private static final FileAttribute<Set<PosixFilePermission>> DIRECTORY_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
  private static final FileAttribute<Set<PosixFilePermission>> FILE_MODE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");

  private PrivateFiles() {}

  /**
   * Creates a directory and its missing parents with mode 0700. Keeps the mode of existing ones.
   */
  public static Path createDirectories(Path directory) throws IOException {
    return Files.createDirectories(directory, DIRECTORY_MODE);
  }

  /** Returns whether users other than the owner have any permission on a file or directory. */
  public static boolean isOpenToOthers(Path path) throws IOException {
    Set<PosixFilePermission> others = EnumSet.copyOf(Files.getPosixFilePermissions(path));
    others.removeAll(OWNER);
    return !others.isEmpty();
  }

  /**
   * Returns whether other users can change a secret, or read it. A file of root may be readable for
   * its group, because service managers and Kubernetes give secrets to a service in this way.
   */
  public static boolean isSecretOpenToOthers(Path file) throws IOException {
    Set<PosixFilePermission> others = EnumSet.copyOf(Files.getPosixFilePermissions(file));
    others.removeAll(OWNER);
    if (Integer.valueOf(0).equals(Files.getAttribute(file, "unix:uid"))) {
      others.remove(PosixFilePermission.GROUP_READ);
    }
    return !others.isEmpty();
  }

  /** Replaces a file atomically. The new file has mode 0600, and is on disk on return. */
  public static void replace(Path file, String text) throws IOException {
    Path temporary = writeBeside(file, text);
    try {
      DurableFiles.rename(temporary, file);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Creates a file of mode 0600 unless it exists. Other processes never see a partial file. */
  public static void createIfMissing(Path file, String text) throws IOException {
    if (Files.exists(file)) {
      return;
    }
    Path temporary = writeBeside(file, text);
    try {
      // A rename would replace a file that another process created in the meantime.
      Files.createLink(file, temporary);
      DurableFiles.sync(directoryOf(file));
    } catch (FileAlreadyExistsException e) {
      return;
    } finally {
      Files.delete(temporary);
    }
  }

  private static Path writeBeside(Path file, String text) throws IOException {
    Path directory = createDirectories(directoryOf(file));
    Path temporary = Files.createTempFile(directory, ".new-", ".tmp", FILE_MODE);
    try {
      // Before the file gets its name: a power cut must not leave an empty file in place of a key.
      DurableFiles.sync(Files.writeString(temporary, text, UTF_8));
    } catch (IOException e) {
      Files.deleteIfExists(temporary);
      throw e;
    }
    return temporary;
  }

  private static Path directoryOf(Path file) {
    return Objects.requireNonNull(file.toAbsolutePath().getParent());
  }
}
