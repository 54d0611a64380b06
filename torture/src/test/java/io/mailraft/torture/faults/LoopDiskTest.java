package io.mailraft.torture.faults;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs(Prerequisite.LOOP_DEVICES)
class LoopDiskTest {
  private static final long BYTES = 64L << 20;

  @TempDir Path directory;

  private LoopDisk disk() throws IOException {
    return LoopDisk.create(directory.resolve("disk"), BYTES);
  }

  private static FileChannel file(LoopDisk disk, String name) throws IOException {
    return FileChannel.open(disk.directory().resolve(name), CREATE, WRITE);
  }

  private static void write(FileChannel file, String text) throws IOException {
    file.write(ByteBuffer.wrap(text.getBytes(US_ASCII)));
  }

  private static void syncDirectory(LoopDisk disk) throws IOException {
    try (FileChannel directory = FileChannel.open(disk.directory())) {
      directory.force(true);
    }
  }

  @Test
  void a_power_cut_keeps_synced_data_and_loses_the_rest() throws Exception {
    try (LoopDisk disk = disk()) {
      try (FileChannel synced = file(disk, "synced");
          FileChannel grown = file(disk, "grown")) {
        write(grown, "one");
        grown.force(true);
        write(synced, "kept");
        synced.force(true);
        syncDirectory(disk);
        Files.writeString(disk.directory().resolve("unsynced"), "lost");
        write(grown, "two");
        disk.powerCut();
        assertThatThrownBy(() -> synced.force(true))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("Input/output error");
      }
      disk.revive();
      assertThat(disk.directory().resolve("synced")).hasContent("kept");
      assertThat(disk.directory().resolve("grown")).hasContent("one");
      assertThat(disk.directory().resolve("unsynced")).doesNotExist();
      Files.writeString(disk.directory().resolve("again"), "works");
    }
  }

  @Test
  void a_disk_revives_although_another_namespace_has_a_copy_of_its_mount() throws Exception {
    try (LoopDisk disk = disk()) {
      Process other = new ProcessBuilder("unshare", "--mount", "sh", "-c", "echo; cat").start();
      try {
        assertThat(other.inputReader().readLine()).isEmpty();
        disk.readOnly();
        disk.revive();
        assertThat(Files.writeString(disk.directory().resolve("again"), "ok")).hasContent("ok");
      } finally {
        other.getOutputStream().close();
        other.waitFor();
      }
    }
  }

  @Test
  void unmounting_without_a_power_cut_loses_nothing() throws Exception {
    try (LoopDisk disk = disk()) {
      Files.writeString(disk.directory().resolve("unsynced"), "kept");
      disk.revive();
      assertThat(disk.directory().resolve("unsynced")).hasContent("kept");
    }
  }

  @Test
  void a_full_disk_accepts_no_writes_until_space_is_freed() throws Exception {
    try (LoopDisk disk = disk()) {
      disk.fill(8 << 20);
      assertThat(disk.freeBytes()).isBetween(7L << 20, 8L << 20);
      disk.fill();
      assertThat(disk.freeBytes()).isZero();
      assertThatThrownBy(() -> Files.write(disk.directory().resolve("more"), new byte[100_000]))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("No space left");
      disk.free();
      Files.write(disk.directory().resolve("more"), new byte[100_000]);
    }
  }

  @Test
  void space_is_freed_while_the_file_that_fills_the_disk_is_in_use() throws Exception {
    try (LoopDisk disk = disk()) {
      disk.fill();
      try (var _ = FileChannel.open(disk.directory().resolve("filler"))) {
        disk.free();
        Files.write(disk.directory().resolve("more"), new byte[100_000]);
      }
    }
  }

  @Test
  void a_read_only_disk_rejects_writes_to_open_files_and_keeps_its_content() throws Exception {
    try (LoopDisk disk = disk()) {
      try (FileChannel open = file(disk, "open")) {
        write(open, "before");
        open.force(true);
        disk.readOnly();
        assertThatThrownBy(() -> write(open, "after"))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("Read-only");
        assertThatThrownBy(() -> open.force(true)).isInstanceOf(IOException.class);
      }
      assertThat(disk.directory().resolve("open")).hasContent("before");
      disk.revive();
      assertThat(disk.directory().resolve("open")).hasContent("before");
      Files.writeString(disk.directory().resolve("again"), "works");
    }
  }

  @Test
  void a_frozen_disk_holds_writes_until_it_is_thawed() throws Exception {
    try (LoopDisk disk = disk()) {
      Path file = Files.writeString(disk.directory().resolve("file"), "before");
      disk.freeze();
      FutureTask<Path> writing = new FutureTask<>(() -> Files.writeString(file, "after"));
      Thread.ofPlatform().start(writing);
      assertThatThrownBy(() -> writing.get(200, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
      assertThat(file).hasContent("before");
      disk.thaw();
      assertThat(writing.get()).hasContent("after");
    }
  }

  @Test
  void closing_thaws_a_frozen_disk() throws Exception {
    LoopDisk disk = disk();
    disk.freeze();
    disk.close();
    assertNothingIsLeft();
  }

  @Test
  void closing_removes_mount_device_and_files_also_after_a_power_cut() throws Exception {
    LoopDisk disk = disk();
    disk.powerCut();
    disk.close();
    assertNothingIsLeft();
  }

  @Test
  void a_failed_set_up_leaves_nothing() throws Exception {
    // The mount point cannot be created, because a file has its name.
    Path file = Files.writeString(directory.resolve("disk"), "in the way");
    assertThatThrownBy(() -> LoopDisk.create(file, BYTES)).isInstanceOf(IOException.class);
    assertThat(file).hasContent("in the way");
    Files.delete(file);
    // The image file cannot be created, because a directory has its name.
    Path taken = Files.createDirectories(directory.resolve("disk.img"));
    assertThatThrownBy(() -> LoopDisk.create(directory.resolve("disk"), BYTES))
        .isInstanceOf(IOException.class);
    Files.deleteIfExists(taken);
    assertNothingIsLeft();
  }

  private void assertNothingIsLeft() throws IOException {
    assertThat(Files.readString(Path.of("/proc/mounts"))).doesNotContain(directory.toString());
    assertThat(SystemCommands.run("losetup", "--list", "--noheadings", "--output", "BACK-FILE"))
        .doesNotContain(directory.toString());
    assertThat(directory).isEmptyDirectory();
  }
}
