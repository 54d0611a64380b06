package io.mailraft.delivery.smtp;

import io.mailraft.runtime.memory.HeapShare;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * Limit of the heap for the content that transactions read ahead (I9, I13). Messages wait for
 * memory in the order of their arrival. Small ones have memory of their own, so that they never
 * wait for large ones. Thread-safe.
 */
final class ContentMemory {
  /** Size up to which the buffers of a connection take a message at once. */
  private static final int SMALL_BYTES = 64 << 10;

  /** The stored chunk, its part after the header section, and the assembled chunk. */
  private static final int COPIES = 3;

  /** Four chunks: one is sent, one waits, and two were read ahead. */
  private static final int TRANSACTION_BYTES_MAX = 1 << 20;

  private static final ContentMemory LARGE = new ContentMemory(HeapShare.LARGE_CONTENT);
  private static final ContentMemory SMALL = new ContentMemory(HeapShare.SMALL_CONTENT);

  /** The connections of the node limit the size. */
  private final SequencedSet<Reservation> waiting = new LinkedHashSet<>();

  private final HeapShare share;
  private long freeBytes;

  private ContentMemory(HeapShare share) {
    this.share = share;
    this.freeBytes = share.limit();
    share.observe(this, memory -> share.limit() - memory.freeBytes);
  }

  /** Returns the memory of this process for messages of a size. */
  static ContentMemory of(long messageBytes) {
    return messageBytes <= SMALL_BYTES ? SMALL : LARGE;
  }

  /** Returns whether content may be read before its host asks for it, which can take minutes. */
  synchronized boolean isPlentiful() {
    return freeBytes > share.limit() / 2;
  }

  /**
   * Reserves the memory for one transaction. Does not block.
   *
   * @param onReserved called as soon as the memory is reserved, on any thread; must not block
   */
  Reservation reserve(long messageBytes, Runnable onReserved) {
    Reservation reservation =
        new Reservation(Math.min(COPIES * messageBytes, TRANSACTION_BYTES_MAX), onReserved);
    synchronized (this) {
      share.admits(waiting.isEmpty() && reservation.bytes <= freeBytes);
      waiting.add(reservation);
    }
    admitWaiting();
    return reservation;
  }

  private void admitWaiting() {
    List<Reservation> admitted = new ArrayList<>();
    synchronized (this) {
      while (!waiting.isEmpty() && waiting.getFirst().bytes <= freeBytes) {
        Reservation next = waiting.removeFirst();
        freeBytes -= next.bytes;
        next.isHeld = true;
        admitted.add(next);
      }
    }
    admitted.forEach(reservation -> reservation.onReserved.run());
  }

  /** Memory of one transaction, or its place among those that wait. */
  final class Reservation {
    private final long bytes;
    private final Runnable onReserved;
    private boolean isHeld;

    private Reservation(long bytes, Runnable onReserved) {
      this.bytes = bytes;
      this.onReserved = onReserved;
    }

    /** Releases the memory, or ends the wait. Further calls have no effect. */
    void release() {

      synchronized (ContentMemory.this) {
        waiting.remove(this);
        freeBytes += isHeld ? bytes : 0;
        isHeld = false;
      }
      admitWaiting();
    }
  }
}
