package io.mailraft.queue.submit;

import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limit on the heap memory of all uploads of a node (I9).
 *
 * <p>Memory is allocated in pieces. Only an upload without any piece waits for memory. An upload
 * that needs more than it can get stores its buffer as a chunk first, which releases its pieces.
 * Uploads can therefore not deadlock. Half of the memory is kept for first pieces, because clients
 * that stop sending keep their buffers. This half has a piece for each SMTP session that fits into
 * the heap.
 */
final class UploadMemory {
  /** Size of a piece, in bytes. */
  static final int PIECE_BYTES = 16 << 10;

  private final Semaphore pieces;
  private final int keptForFirstPieces;

  UploadMemory(long bytes) {
    int count = Math.clamp(bytes / PIECE_BYTES, 64, Integer.MAX_VALUE);
    this.pieces = new Semaphore(count);
    this.keptForFirstPieces = count / 2;
  }

  /** Waits for one piece. Returns false after a timeout. The caller must not hold other pieces. */
  boolean awaitPiece(Duration timeout) throws InterruptedException {
    boolean acquired = pieces.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
    HeapShare.UPLOADS.add(acquired ? PIECE_BYTES : 0);
    return HeapShare.UPLOADS.admits(acquired);
  }

  /** Allocates more pieces without waiting. Returns false if too few are free. */
  synchronized boolean tryAllocate(int count) {
    if (pieces.availablePermits() - count >= keptForFirstPieces && pieces.tryAcquire(count)) {
      if (HeapShare.UPLOADS.tryReserveExtra((long) count * PIECE_BYTES)) {
        return true;
      }
      pieces.release(count);
    }
    HeapShare.UPLOADS.countRefusal();
    return false;
  }

  void release(int count) {
    HeapShare.UPLOADS.release((long) count * PIECE_BYTES);
    pieces.release(count);
  }
}
