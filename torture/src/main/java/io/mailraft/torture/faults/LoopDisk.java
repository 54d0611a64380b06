package io.mailraft.torture.faults;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/**
 * Disk for fault injection: a journaled ext4 file system on a loop device. It can lose power, fill
 * up, hang, or become read-only.
 *
 * <p>A power cut is the ioctl FS_IOC_SHUTDOWN with the flag that does not flush the journal. After
 * it, no data reaches the device, every call on an open file fails with EIO, and the next mount
 * finds the state of the disk at that moment. The disk does not simulate reordering of unflushed
 * writes, because the loop device keeps their order.
 */
public final class LoopDisk implements AutoCloseable {
  private static final long SHUTDOWN = 0x8004587dL;
  private static final int NO_LOG_FLUSH = 2;
  private static final long BYTES_MIN = 16L << 20;
  private static final int BLOCK_BYTES = 4096;
  private static final int CHUNK_BYTES = 1 << 20;

  /**
   * Space that is filled by writes instead of fallocate, because nodes use space at the same time.
   */
  private static final long UNRESERVED_BYTES = 16 << 20;

  /** Time that the kernel may need to close the files of processes that have ended. */
  private static final Duration UNMOUNT_TIMEOUT = Duration.ofSeconds(20);

  /**
   * Script that keeps a file system frozen until its input ends. The input also ends if this JVM is
   * killed. A frozen file system would otherwise remain, with processes that no signal ends.
   */
  private static final String FREEZE_SCRIPT =
      "PATH=$PATH:/usr/sbin:/sbin; trap '' PIPE; fsfreeze --freeze \"$0\" || exit;"
          + " echo frozen; cat; fsfreeze --unfreeze \"$0\"";

  private final Path directory;
  private final Path fillerFile;
  private final String device;
  private final CleanupStack cleanupStack;
  private boolean mounted;
  private boolean journalAborted;
  private Optional<Process> freezer = Optional.empty();

  private LoopDisk(Path directory, String device, CleanupStack cleanupStack) {
    this.directory = directory;
    this.fillerFile = directory.resolve("filler");
    this.device = device;
    this.cleanupStack = cleanupStack;
  }

  /** Returns why this machine does not support the disk; empty if it does. */
  public static Optional<String> unavailable() {
    Optional<String> reason =
        SystemCommands.unavailable(
            "losetup", "mkfs.ext4", "e2fsck", "mount", "umount", "fallocate", "fsfreeze", "setsid");
    return reason.isEmpty() && !Files.exists(Path.of("/dev/loop-control"))
        ? Optional.of("needs loop devices")
        : reason;
  }

  /**
   * Creates and mounts a disk.
   *
   * @param directory mount point, created if it does not exist. The content of the disk is a sparse
   *     file next to it.
   * @param bytes size of the disk, at least 16 MiB
   */
  public static LoopDisk create(Path directory, long bytes) throws IOException {
    if (bytes < BYTES_MIN) {
      throw new IllegalArgumentException(
          "disk size must be at least " + BYTES_MIN + " bytes: " + bytes);
    }
    CleanupStack cleanupStack = new CleanupStack();
    try {
      Files.createDirectories(directory);
      cleanupStack.push(() -> Files.deleteIfExists(directory));
      Path image = directory.resolveSibling(directory.getFileName() + ".img");
      cleanupStack.push(() -> Files.deleteIfExists(image));
      try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
        file.setLength(bytes);
      }
      String device = SystemCommands.run("losetup", "--find", "--show", image.toString());
      cleanupStack.push(() -> SystemCommands.run("losetup", "--detach", device));
      // No blocks are reserved for root, so that a full disk is full for all users.
      SystemCommands.run(
          "mkfs.ext4",
          "-q",
          "-F",
          "-m",
          "0",
          "-E",
          "nodiscard,lazy_itable_init=0,lazy_journal_init=0",
          device);
      LoopDisk disk = new LoopDisk(directory, device, cleanupStack);
      disk.mount();
      cleanupStack.push(disk::unmount);
      return disk;
    } catch (IOException | RuntimeException e) {
      cleanupStack.after(e);
      throw e;
    }
  }

  /** Returns the mount point. */
  public Path directory() {
    return directory;
  }

  /**
   * Cuts the power: data that was not synced is lost. Processes that use the disk continue, and all
   * their calls fail with EIO. End them, then call {@link #revive()}.
   */
  public void powerCut() throws IOException {
    thaw();
    int fd = Libc.open(directory.toString(), Libc.O_RDONLY);
    try {
      Libc.ioctl(
          "shut down the file system " + directory,
          fd,
          SHUTDOWN,
          arena -> arena.allocateFrom(ValueLayout.JAVA_INT, NO_LOG_FLUSH));
    } finally {
      Libc.close(fd);
    }
  }

  /**
   * Makes all further writes fail with EROFS, also for open files, as ext4 does after a device
   * error. {@link #revive()} makes the disk writable again.
   */
  public void readOnly() throws IOException {
    SystemCommands.run("mount", "-o", "remount,abort", directory.toString());
    journalAborted = true;
  }

  /**
   * Makes all writes hang until {@link #thaw()}, like a stalled cloud volume. Reads still work. A
   * process that waits for the disk does not end, not even after SIGKILL, so thaw the disk before
   * you stop its processes.
   */
  public void freeze() throws IOException {
    if (freezer.isPresent()) {
      return;
    }
    // In a session of its own, the script survives signals to the process group of this JVM.
    Process script =
        new ProcessBuilder("setsid", "--wait", "sh", "-c", FREEZE_SCRIPT, directory.toString())
            .redirectErrorStream(true)
            .start();
    String answer = script.inputReader().readLine();
    if (!Objects.equals(answer, "frozen")) {
      script.getOutputStream().close();
      throw new IOException("cannot freeze " + directory + ": " + answer);
    }
    freezer = Optional.of(script);
  }

  /** Lets the writes continue that {@link #freeze()} holds. Does nothing if the disk works. */
  public void thaw() throws IOException {
    if (freezer.isEmpty()) {
      return;
    }
    Process script = freezer.get();
    freezer = Optional.empty();
    script.getOutputStream().close();
    List<String> output = script.inputReader().lines().toList();
    if (script.onExit().join().exitValue() != 0) {
      throw new IOException("cannot thaw " + directory + ": " + String.join(" ", output));
    }
  }

  /**
   * Unmounts and mounts the disk, as a machine does when it restarts.
   *
   * @throws IOException if a process still uses the disk
   */
  public void revive() throws IOException {
    unmount();
    if (journalAborted) {
      // Exit code 1 means that e2fsck repaired the aborted journal.
      SystemCommands.run("sh", "-c", "e2fsck -f -y \"$0\" || [ $? -eq 1 ]", device);
      journalAborted = false;
    }
    mount();
  }

  /**
   * Fills the disk. If other processes free space later, call this method again to fill that space
   * too.
   */
  public void fill() throws IOException {
    fill(0);
  }

  /** Fills the disk except for this number of bytes. */
  public void fill(long leftBytes) throws IOException {
    long reservedBytes = freeBytes() - leftBytes - UNRESERVED_BYTES;
    if (reservedBytes > 0) {
      // fallocate reserves space without writing, which is fast. The rest is written until the disk
      // is full.
      SystemCommands.run(
          "fallocate", "--length", String.valueOf(reservedBytes), fillerFile.toString());
    }
    try (FileChannel file = FileChannel.open(fillerFile, CREATE, WRITE, APPEND)) {
      ByteBuffer content = ByteBuffer.allocate(CHUNK_BYTES);
      boolean full = false;
      while (!full) {
        // Other processes write at the same time, so the free space is read before each write.
        long remaining = freeBytes() - leftBytes;
        int length = Math.toIntExact(Math.clamp(remaining, BLOCK_BYTES, CHUNK_BYTES));
        full = (leftBytes > 0 && remaining <= 0) || !append(file, content.clear().limit(length));
      }
    }
  }

  /** Writes and syncs the content. Returns false if the disk is full. */
  private static boolean append(FileChannel file, ByteBuffer content) throws IOException {
    try {
      while (content.hasRemaining()) {
        file.write(content);
      }
      file.force(true);
      return true;
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).contains("No space left")) {
        return false;
      }
      throw e;
    }
  }

  /** Frees the space that {@link #fill()} used. */
  public void free() throws IOException {
    if (Files.exists(fillerFile)) {
      // A deleted file keeps its blocks while it is in use, even if only the kernel uses it to drop
      // its cached pages. Truncation frees them at once.
      Files.write(fillerFile, new byte[0]);
      Files.delete(fillerFile);
    }
    // The file system reuses the blocks only after the next commit of its journal.
    SystemCommands.run("sync", "--file-system", directory.toString());
  }

  /** Returns the number of bytes that files can still use. */
  public long freeBytes() throws IOException {
    return Files.getFileStore(directory).getUsableSpace();
  }

  private void mount() throws IOException {
    SystemCommands.run(
        "mount",
        "-t",
        "ext4",
        "-o",
        "noatime,nodiscard,errors=remount-ro",
        device,
        directory.toString());
    mounted = true;
  }

  private void unmount() throws IOException {
    if (!mounted) {
      return;
    }
    thaw();
    try {
      Await.until(UNMOUNT_TIMEOUT, directory + " is unmounted", this::tryUnmount);
    } catch (UncheckedIOException e) {
      throw new IOException("cannot unmount " + directory, e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("cannot unmount " + directory + ": a process still uses it", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while unmounting " + directory);
    }
    mounted = false;
    // A mount namespace that another test has created meanwhile has a copy of the mount, which
    // keeps the file system alive. Removing the mount point ends all copies.
    Files.delete(directory);
    Files.createDirectory(directory);
  }

  private boolean tryUnmount() {
    try {
      SystemCommands.run("umount", directory.toString());
      return true;
    } catch (IOException e) {
      // The disk is still in use; the caller retries until its timeout.
      if (String.valueOf(e.getMessage()).contains("busy")) {
        return false;
      }
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Unmounts the disk and removes it with its directory.
   *
   * @throws IOException if a process still uses the disk; everything else is removed
   */
  @Override
  public void close() throws IOException {
    cleanupStack.close();
  }
}
