package io.mailraft.runtime.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateFilesTest {
  @TempDir Path directory;

  private static String mode(Path path) throws Exception {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void what_is_created_is_for_the_owner_alone() throws Exception {
    Path file = directory.resolve("a/b/file");
    PrivateFiles.replace(file, "one");
    assertThat(mode(directory.resolve("a"))).isEqualTo("rwx------");
    assertThat(mode(directory.resolve("a/b"))).isEqualTo("rwx------");
    assertThat(mode(file)).isEqualTo("rw-------");

    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    PrivateFiles.createIfMissing(file, "two");
    assertThat(file).hasContent("one");
    PrivateFiles.replace(file, "three");
    assertThat(file).hasContent("three");
    assertThat(mode(file)).isEqualTo("rw-------");
  }

  @Test
  void a_failed_write_leaves_no_temporary_file() {
    // Text that cannot be encoded fails at the same step as a full disk.
    assertThatIOException()
        .isThrownBy(() -> PrivateFiles.replace(directory.resolve("key"), "\ud800"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void any_right_of_other_users_is_noticed_and_left() throws Exception {
    PrivateFiles.createDirectories(directory);
    for (String mode : new String[] {"rwxr-x---", "rwx--x--x", "rwx---r--"}) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString(mode));
      PrivateFiles.createDirectories(directory);
      assertThat(mode(directory)).isEqualTo(mode);
      assertThat(PrivateFiles.isOpenToOthers(directory)).as(mode).isTrue();
    }
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    assertThat(PrivateFiles.isOpenToOthers(directory)).isFalse();
  }

  @Test
  void only_root_can_give_a_secret_to_a_group() throws Exception {
    Path file = directory.resolve("secret");
    PrivateFiles.replace(file, "one");
    assertThat(PrivateFiles.isSecretOpenToOthers(file)).isFalse();
    for (String mode : new String[] {"rw-rw----", "rw-r--r--", "rw-----w-"}) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
      assertThat(PrivateFiles.isSecretOpenToOthers(file)).as(mode).isTrue();
    }
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    boolean isRoot = Files.getAttribute(file, "unix:uid").equals(0);
    assertThat(PrivateFiles.isSecretOpenToOthers(file)).isEqualTo(!isRoot);
  }
}
