package io.mailraft.events.log;

import com.google.common.io.ByteStreams;
import io.mailraft.runtime.file.DurableFiles;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Files of the delivery log on this node. Their names sort by the time of their first line. One
 * thread writes, another one can call {@link #tidy}, and any thread can read.
 */
final class LogFiles implements AutoCloseable {
  /** Size after which the next file begins. A search reads one file at a time. */
  static final long FILE_BYTES = 16 << 20;

  private static final String PREFIX = "deliveries-";
  private static final String PLAIN = ".jsonl";
  private static final String GZIP = ".gz";
  private static final String TEMPORARY = "compressing.tmp";
  private static final int BUFFER_BYTES = 64 << 10;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

  /** Time for programs that ship the log to read the end of a file before it is compressed. */
  private static final Duration UNCOMPRESSED_KEPT = Duration.ofMinutes(1);

  private final Path directory;
  private final InstantSource clock;

  /** Not a channel, which an interrupt would close. */
  private Optional<RandomAccessFile> file = Optional.empty();

  private Instant started = Instant.EPOCH;
  private volatile String current = "";

  LogFiles(Path directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /**
   * Appends complete lines. They survive a crash after {@link #sync}.
   *
   * @throws IOException if they cannot be written; lines since the last sync may then be lost
   */
  void append(byte[] lines) throws IOException {
    rotateIfDue();
    if (file.isEmpty()) {
      open();
    }
    RandomAccessFile out = file.orElseThrow();
    long length = out.length();
    try {
      out.seek(length);
      out.write(lines);
    } catch (IOException e) {
      // The same file continues, so that a full disk does not collect empty ones.
      try {
        out.setLength(length);
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
        close();
      }
      throw e;
    }
  }

  private void open() throws IOException {
    Files.createDirectories(directory);
    Instant now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
    started = now.isAfter(started) ? now : started.plusMillis(1);
    while (names().contains(PREFIX + TIME.format(started) + PLAIN)) {
      started = started.plusMillis(1);
    }
    current = PREFIX + TIME.format(started) + PLAIN;
    file = Optional.of(new RandomAccessFile(directory.resolve(current).toFile(), "rw"));
    syncDirectory();
  }

  private void syncDirectory() throws IOException {
    for (Path each : List.of(directory, directory.resolve(".."))) {
      DurableFiles.sync(each);
    }
  }

  /** Ends the current file if it is large, or is from an earlier day (UTC). */
  void rotateIfDue() throws IOException {
    if (file.isPresent()
        && (file.get().length() >= FILE_BYTES
            || clock.instant().truncatedTo(ChronoUnit.DAYS).isAfter(started))) {
      sync();
      close();
    }
  }

  /**
   * Waits until all appended lines are on disk.
   *
   * @throws IOException if they may be lost, also because the file was deleted. The next line then
   *     begins another file
   */
  void sync() throws IOException {
    if (file.isPresent()) {
      try {
        file.get().getFD().sync();
        if (!Files.exists(directory.resolve(current))) {
          throw new IOException("the open file " + current + " was deleted");
        }
      } catch (IOException e) {
        close(); // A second sync of the same file could succeed without its lines.
        throw e;
      }
    }
  }

  /** Returns the names of all files as they were before compression, oldest first. */
  NavigableSet<String> names() throws IOException {
    NavigableSet<String> names = new TreeSet<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> found = Files.newDirectoryStream(directory)) {
        for (Path each : found) {
          String name = each.getFileName().toString();
          if (name.startsWith(PREFIX) && (name.endsWith(PLAIN) || name.endsWith(PLAIN + GZIP))) {
            names.add(name.substring(0, name.lastIndexOf(PLAIN)) + PLAIN);
          }
        }
      }
    }
    return names;
  }

  /** Returns the time of the last write to a file; empty if it was deleted. */
  Optional<Instant> modified(String name) throws IOException {
    return attributes(name).map(found -> found.lastModifiedTime().toInstant());
  }

  private Optional<BasicFileAttributes> attributes(String name) throws IOException {
    for (String each : List.of(name, name + GZIP)) {
      try {
        return Optional.of(
            Files.readAttributes(directory.resolve(each), BasicFileAttributes.class));
      } catch (NoSuchFileException _) {
        // The file is compressed, or was deleted.
      }
    }
    return Optional.empty();
  }

  /** Opens the lines of a file; none if it was deleted. The last line can be incomplete. */
  InputStream read(String name) throws IOException {
    try {
      return Files.newInputStream(directory.resolve(name));
    } catch (NoSuchFileException _) {
      return readCompressed(directory.resolve(name + GZIP));
    }
  }

  private static InputStream readCompressed(Path path) throws IOException {
    InputStream compressed;
    try {
      compressed = Files.newInputStream(path);
    } catch (NoSuchFileException _) {
      return InputStream.nullInputStream();
    }
    try {
      return new GZIPInputStream(compressed, BUFFER_BYTES);
    } catch (IOException e) {
      compressed.close();
      throw e;
    }
  }

  /**
   * Compresses the files that have ended, and deletes those that are too old or too many.
   *
   * @param bytesMax size of all files above which the oldest ones are deleted
   * @return number of the files that were deleted before their time
   */
  int tidy(Duration keep, long bytesMax) throws IOException {
    Instant now = clock.instant();
    try {
      for (String name : names()) {
        if (!name.equals(current)
            && Files.exists(directory.resolve(name))
            && !isRecent(name, now)) {
          compress(directory.resolve(name));
        }
      }
    } catch (IOException e) {
      // The cause can be a full disk.
      var _ = deleteOldest(now, keep, bytesMax);
      throw e;
    }
    return deleteOldest(now, keep, bytesMax);
  }

  /** Returns whether a file is not compressed, and is too new for it. */
  private boolean isRecent(String name, Instant now) throws IOException {
    return Files.exists(directory.resolve(name))
        && modified(name).filter(now.minus(UNCOMPRESSED_KEPT)::isAfter).isEmpty();
  }

  private int deleteOldest(Instant now, Duration keep, long bytesMax) throws IOException {
    long bytes = 0;
    int early = 0;
    for (String name : names().reversed()) {
      Optional<BasicFileAttributes> found = attributes(name);
      // Recent files can shrink 70 times. If they counted, one burst would delete the older files.
      if (found.isEmpty() || name.equals(current) || isRecent(name, now)) {
        continue;
      }
      boolean isOld = found.get().lastModifiedTime().toInstant().isBefore(now.minus(keep));
      bytes += found.get().size();
      if (isOld || bytes > bytesMax) {
        early += isOld ? 0 : 1;
        Files.deleteIfExists(directory.resolve(name + GZIP));
        Files.deleteIfExists(directory.resolve(name));
      }
    }
    return early;
  }

  /** After a crash at any point, one of the two files is complete. */
  private void compress(Path plain) throws IOException {
    Path temporary = directory.resolve(TEMPORARY);
    try (InputStream in = Files.newInputStream(plain);
        FileOutputStream out = new FileOutputStream(temporary.toFile());
        GZIPOutputStream gzip = new GZIPOutputStream(out, BUFFER_BYTES)) {
      ByteStreams.limit(in, completeBytes(plain)).transferTo(gzip);
      gzip.finish();
      out.getFD().sync();
    } catch (IOException e) {
      Files.deleteIfExists(temporary);
      throw e;
    }
    Files.setLastModifiedTime(temporary, Files.getLastModifiedTime(plain));
    Files.move(
        temporary,
        plain.resolveSibling(plain.getFileName() + GZIP),
        StandardCopyOption.ATOMIC_MOVE);
    syncDirectory();
    Files.delete(plain);
  }

  /**
   * Removes the incomplete line that a crash can have left. Call before the first {@link #append}.
   */
  void repair() throws IOException {
    NavigableSet<String> names = names();
    if (!names.isEmpty() && Files.exists(directory.resolve(names.last()))) {
      Path last = directory.resolve(names.last());
      long complete = completeBytes(last);
      if (complete < Files.size(last)) {
        try (RandomAccessFile out = new RandomAccessFile(last.toFile(), "rw")) {
          out.setLength(complete);
        }
      }
    }
  }

  /** Returns the size of a file up to the end of its last complete line. */
  private static long completeBytes(Path path) throws IOException {
    byte[] block = new byte[BUFFER_BYTES];
    try (RandomAccessFile in = new RandomAccessFile(path.toFile(), "r")) {
      for (long end = in.length(); end > 0; end -= block.length) {
        int length = (int) Math.min(end, block.length);
        in.seek(end - length);
        in.readFully(block, 0, length);
        for (int i = length - 1; i >= 0; i--) {
          if (block[i] == '\n') {
            return end - length + i + 1;
          }
        }
      }
    }
    return 0;
  }

  /** Ends the current file without waiting for the disk. The next lines begin another one. */
  @Override
  public void close() throws IOException {
    Optional<RandomAccessFile> open = file;
    file = Optional.empty();
    current = "";
    if (open.isPresent()) {
      open.get().close();
    }
  }
}
