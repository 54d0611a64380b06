package io.mailraft.queue.claim;

import io.mailraft.api.log.Outcomes;
import io.mailraft.runtime.file.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A local file of outcomes that the shard has not confirmed yet, so that they survive this process
 * (I6).
 *
 * <p>One thread writes the file. {@link #append} only queues an outcome for that thread, so event
 * loops never wait for the disk. The future of {@link #written} completes when the outcomes are in
 * the file. After a delivery, a connection waits for this future before it starts the next
 * transaction. A crash therefore loses at most the outcomes of one transaction per connection, even
 * on a slow disk.
 *
 * <p>A confirmed outcome is removed from memory. The open outcomes are written to a new file if no
 * outcome is open, or if the file has reached {@link #REWRITE_BYTES} and twice the size of the open
 * outcomes. Each byte is thus written twice on average. A record consists of its length (above 0),
 * its CRC-32C and its bytes. Reading stops at the first incomplete record.
 *
 * <p><b>Crash.</b> Records are appended without an fsync. They survive a crash of the process, as
 * I6 requires. A power failure can lose the last records or replace them with zeros. Their
 * deliveries can then be repeated, which I6 allows after a node failure. A confirmed outcome that
 * is still in the file is reported again, and the shard ignores it. The new file is renamed over
 * the old one, and both contain all written outcomes that are open.
 *
 * <p>The lock guards the outcomes that wait to be written. The writer does not hold it during a
 * write.
 */
public final class OutcomeJournal implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OutcomeJournal.class);
  static final long REWRITE_BYTES = 4 << 20;
  private static final int HEAD_BYTES = 8;
  private static final int RECORD_BYTES_MAX = 1 << 20;
  private static final int WRITE_BYTES = 256 << 10;

  /** Maximum time that {@link #close} waits for the disk. */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(2);

  private final Path file;
  private final Thread writer;

  /** Guarded by this object, as are all fields up to {@code closed}. */
  private final Map<Long, Outcomes> open = new LinkedHashMap<>();

  /** Size of the records of all open outcomes. */
  private long openBytes;

  private long lastTicket;

  /** Tickets that the writer has not taken yet. */
  private List<Long> waiting = new ArrayList<>();

  /** Completes when the outcomes in {@code waiting} are written. */
  private CompletableFuture<Void> nextWrite = new CompletableFuture<>();

  /** Completes when the writer's current or last batch is written. */
  private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  private long size;

  /** File size at which a failed rewrite is retried. */
  private long retrySize;

  private boolean erasing;
  private boolean closed;

  /** Used only by the writer thread, like {@code failing}. */
  private RandomAccessFile out;

  private boolean failing;

  /**
   * Opens the journal and reads the outcomes of earlier processes.
   *
   * @throws IOException if the file cannot be read or written
   */
  public OutcomeJournal(Path file) throws IOException {
    this.file = file;
    if (Files.exists(file)) {
      for (Outcomes outcomes : read(file)) {
        open.put(++lastTicket, outcomes);
        openBytes += bytes(outcomes);
      }
    }
    this.out = rewrite(List.copyOf(open.values()));
    // A platform thread, because a virtual one would hold its carrier while the disk is slow.
    this.writer = Thread.ofPlatform().daemon().name("outcome-journal").start(this::run);
  }

  /** Returns the open outcomes by ticket, oldest first. */
  public synchronized Map<Long, Outcomes> open() {
    return new LinkedHashMap<>(open);
  }

  /** Returns the number of open entries. */
  public synchronized int openCount() {
    return open.size();
  }

  /**
   * Adds outcomes without waiting for the disk. If a write fails, the outcomes stay in memory and
   * are lost only in a crash.
   *
   * @return a ticket for {@link #remove}
   */
  public synchronized long append(Outcomes outcomes) {
    long ticket = ++lastTicket;
    open.put(ticket, outcomes);
    openBytes += bytes(outcomes);
    waiting.add(ticket);
    notifyAll();
    return ticket;
  }

  /** Completes when all outcomes added so far are in the file, or when their write has failed. */
  public synchronized CompletableFuture<Void> written() {
    return waiting.isEmpty() ? lastWrite : nextWrite;
  }

  /** Removes outcomes that the shard has confirmed. */
  public synchronized void remove(long ticket) {
    Outcomes removed = open.remove(ticket);
    if (removed != null) {
      openBytes -= bytes(removed);
      if (rewriteDue()) {
        notifyAll();
      }
    }
  }

  /**
   * Starts to remove confirmed outcomes from the file, because their replies can quote addresses
   * (I17).
   */
  public synchronized void eraseConfirmed() {
    erasing = size > openBytes;
    notifyAll();
  }

  private boolean rewriteDue() {
    long minBytes = open.isEmpty() ? REWRITE_BYTES / 8 : Math.max(REWRITE_BYTES, 2 * openBytes);
    return (size >= minBytes || erasing) && size >= retrySize;
  }

  private void run() {
    try {
      while (true) {
        List<Outcomes> batch = new ArrayList<>();
        CompletableFuture<Void> done;
        synchronized (this) {
          while (waiting.isEmpty() && !closed && !rewriteDue()) {
            wait();
          }
          if (waiting.isEmpty() && closed) {
            return;
          }
          for (long ticket : waiting) {
            Outcomes outcomes = open.get(ticket);
            if (outcomes != null) { // The shard may have confirmed it already.
              batch.add(outcomes);
            }
          }
          waiting = new ArrayList<>();
          done = nextWrite;
          lastWrite = done;
          nextWrite = new CompletableFuture<>();
        }
        write(batch);
        done.complete(null);
        rewriteIfDue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void write(List<Outcomes> batch) {
    if (batch.isEmpty()) {
      return;
    }
    long before;
    synchronized (this) {
      before = size;
    }
    try {
      long bytes = write(out, batch);
      synchronized (this) {
        size = before + bytes;
      }
      if (failing) {
        LOG.info("writing outcomes succeeded again file={}", file);
        failing = false;
      }
    } catch (IOException e) {
      if (!failing) {
        LOG.error(
            "cannot write outcomes; after a crash of this node, recently delivered mail can be"
                + " delivered again file={} error={}",
            file,
            e.toString());
        failing = true;
      }
      cutTornRecord(before);
    }
  }

  /**
   * Truncates the file after the last complete record. Reading stops at an incomplete record, so
   * complete records must not follow it.
   */
  private void cutTornRecord(long whole) {
    try {
      out.setLength(whole);
      out.seek(whole);
    } catch (IOException e) {
      LOG.error(
          "cannot remove an incomplete record from the outcome journal file={} error={}",
          file,
          e.toString());
    }
  }

  private void rewriteIfDue() {
    List<Outcomes> kept;
    synchronized (this) {
      if (!rewriteDue()) {
        return;
      }
      erasing = false;
      // The waiting outcomes are written to the new file afterwards.
      kept = new ArrayList<>(open.size());
      long firstWaiting = waiting.isEmpty() ? Long.MAX_VALUE : waiting.getFirst();
      open.forEach((ticket, outcomes) -> {
        if (ticket < firstWaiting) {
          kept.add(outcomes);
        }
      });
    }
    try {
      RandomAccessFile before = out;
      out = rewrite(kept);
      before.close();
      synchronized (this) {
        retrySize = 0;
      }
    } catch (IOException e) {
      // The old file still contains all open outcomes. The next attempt waits until the file has
      // grown. Otherwise, on a full disk, every outcome would cause another attempt.
      synchronized (this) {
        retrySize = size + REWRITE_BYTES / 8;
      }
      LOG.error(
          "cannot compact the outcome journal; it keeps growing file={} error={}",
          file,
          e.toString());
    }
  }

  private RandomAccessFile rewrite(List<Outcomes> kept) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".new");
    // Not a FileChannel: an interrupt would close it.
    RandomAccessFile next = new RandomAccessFile(temporary.toFile(), "rw");
    try {
      next.setLength(0);
      long bytes = write(next, kept);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
      synchronized (this) {
        size = bytes;
      }
      return next;
    } catch (IOException e) {
      next.close();
      Files.deleteIfExists(temporary);
      throw e;
    }
  }

  private static long bytes(Outcomes outcomes) {
    return (long) HEAD_BYTES + outcomes.getSerializedSize();
  }

  private static long write(RandomAccessFile to, List<Outcomes> all) throws IOException {
    long written = 0;
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    for (Outcomes outcomes : all) {
      byte[] bytes = outcomes.toByteArray();
      buffer.writeBytes(
          ByteBuffer.allocate(HEAD_BYTES).putInt(bytes.length).putInt(checksum(bytes)).array());
      buffer.writeBytes(bytes);
      if (buffer.size() >= WRITE_BYTES) {
        to.write(buffer.toByteArray());
        written += buffer.size();
        buffer.reset();
      }
    }
    to.write(buffer.toByteArray());
    return written + buffer.size();
  }

  private static List<Outcomes> read(Path file) throws IOException {
    List<Outcomes> found = new ArrayList<>();
    ByteBuffer bytes = ByteBuffer.wrap(DurableFiles.read(file));
    while (bytes.hasRemaining()) {
      int start = bytes.position();
      Optional<byte[]> record = next(bytes);
      if (record.isEmpty()) {
        LOG.warn(
            "incomplete or damaged record in the outcome journal; recently delivered mail can be"
                + " delivered again ignoredBytes={} fileBytes={} file={}",
            bytes.limit() - start,
            bytes.limit(),
            file);
        break;
      }
      found.add(Outcomes.parseFrom(record.get()));
    }
    return found;
  }

  /** Returns the next record; empty if it is incomplete or damaged. */
  private static Optional<byte[]> next(ByteBuffer bytes) {
    if (bytes.remaining() < HEAD_BYTES) {
      return Optional.empty();
    }
    int length = bytes.getInt();
    int checksum = bytes.getInt();
    // Length 0 is not a record, although the checksum of zeros matches. After a power failure a
    // file
    // can have its full length, with zeros instead of the appended bytes.
    if (length <= 0 || length > RECORD_BYTES_MAX || length > bytes.remaining()) {
      return Optional.empty();
    }
    byte[] record = new byte[length];
    bytes.get(record);
    return checksum(record) == checksum ? Optional.of(record) : Optional.empty();
  }

  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /** Writes the waiting outcomes and closes the file. */
  @Override
  public void close() throws IOException {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      if (!writer.join(CLOSE_MAX)) {
        LOG.warn(
            "timeout while writing the last outcomes; recently delivered mail can be delivered"
                + " again file={} timeoutMillis={}",
            file,
            CLOSE_MAX.toMillis());
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    out.close();
  }
}
