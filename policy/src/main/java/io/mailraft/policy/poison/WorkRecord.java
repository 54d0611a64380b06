package io.mailraft.policy.poison;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Record of the work in progress, in memory and in a file with one slot for each piece.
 *
 * <p>The file needs no fsync, because the page cache survives the crash of a process. The file is
 * not mapped: a page fault on a hung disk would block garbage collections, and thus all threads.
 *
 * <p>Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // Only the next process reads the file.
final class WorkRecord implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WorkRecord.class);

  /** Limit of the pieces of work in progress. */
  static final int SLOTS_MAX = 16_384;

  private static final int SLOT_BYTES = 32;
  private static final int CHECKED_BYTES = SLOT_BYTES - Integer.BYTES;

  private final FileChannel file;
  private final Map<Integer, Work> inProgress = new ConcurrentHashMap<>();
  private final Deque<Integer> freeSlots = new ConcurrentLinkedDeque<>();
  private final AtomicInteger slots = new AtomicInteger();

  /** Held during a write, so that a hung disk blocks only one carrier of virtual threads. */
  private final ReentrantLock writing = new ReentrantLock();

  private volatile boolean frozen;

  /** Creates an empty record. */
  WorkRecord(Path path) throws IOException {
    this.file = FileChannel.open(path, CREATE, WRITE, TRUNCATE_EXISTING);
  }

  /** Returns the work that was in progress when the previous process ended. */
  static List<Work> read(Path path) throws IOException {
    List<Work> found = new ArrayList<>();
    if (!Files.exists(path)) {
      return found;
    }
    byte[] all;
    try (InputStream in = Files.newInputStream(path)) {
      all = in.readNBytes(SLOTS_MAX * SLOT_BYTES);
    }
    for (int start = 0; start + SLOT_BYTES <= all.length; start += SLOT_BYTES) {
      ByteBuffer slot = ByteBuffer.wrap(all, start, SLOT_BYTES).slice();
      int step = slot.get();
      // The checksum of an empty slot is wrong, too.
      if (slot.getInt(CHECKED_BYTES) == checksum(slot)
          && step >= 0
          && step < Work.Step.values().length) {
        MessageId id = new MessageId(slot.getLong(), slot.getInt());
        found.add(
            new Work(id, slot.getInt(), Work.Step.values()[step], slot.getInt(), slot.getInt()));
      }
    }
    return found;
  }

  private static int checksum(ByteBuffer slot) {
    CRC32C crc = new CRC32C();
    crc.update(slot.slice(0, CHECKED_BYTES));
    return (int) crc.getValue();
  }

  /** Records the begin of work, and returns its slot. The caller keeps {@link #SLOTS_MAX}. */
  int begin(Work work) {
    Integer free = freeSlots.poll();
    int slot = free == null ? slots.getAndIncrement() : free;
    inProgress.put(slot, work);
    ByteBuffer bytes =
        ByteBuffer.allocate(SLOT_BYTES)
            .put((byte) work.step().ordinal())
            .putLong(work.id().stem())
            .putInt(work.id().shard())
            .putInt(work.seq())
            .putInt(work.round())
            .putInt(work.incidents());
    write(slot, bytes.putInt(CHECKED_BYTES, checksum(bytes)).clear());
    return slot;
  }

  /** Records the end of the work in a slot. */
  void end(int slot) {
    inProgress.remove(slot);
    write(slot, ByteBuffer.allocate(SLOT_BYTES));
    freeSlots.push(slot);
  }

  private void write(int slot, ByteBuffer bytes) {
    writing.lock();
    try {
      while (!frozen && bytes.hasRemaining()) {
        file.write(bytes, (long) slot * SLOT_BYTES + bytes.position());
      }
    } catch (IOException e) {
      // Delivery must continue on a full disk. Only the first write of a slot needs space.
      LOG.debug("cannot record work in progress, a crash would not be counted", e);
    } finally {
      writing.unlock();
    }
  }

  /** Returns the work in progress. Takes no lock. */
  List<Work> inProgress() {
    return List.copyOf(inProgress.values());
  }

  /** Keeps the file as it is now, for the next process. */
  void freeze() {
    frozen = true;
  }

  /** Empties the file, unless it is frozen. Later work is not recorded. */
  @Override
  public void close() {
    boolean isEvidence = frozen;
    frozen = true;
    try (file) {
      if (!isEvidence) {
        file.truncate(0);
      }
    } catch (IOException e) {
      LOG.warn("cannot clear the record of work in progress error=\"{}\"", e.toString());
    }
  }
}
