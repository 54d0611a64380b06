package io.mailraft.ingress.http.submission;

import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.memory.HeapShare;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Limits the memory of all batches together. One half is for templates, which stay in memory while
 * their batch is processed. The other half is for messages that are being submitted. The memory is
 * estimated from the length of the JSON text, so that many small messages or few large ones are
 * processed at a time.
 */
final class BatchMemoryLimiter {
  /** Largest heap use for each byte of JSON: a list of one-digit numbers, or of empty objects. */
  private static final int HEAP_PER_BYTE = 40;

  /**
   * Largest heap use of a parsed document, which {@link io.mailraft.http.json.JsonReader} enforces.
   */
  private static final int TREE_BYTES_MAX = 12 << 20;

  /** Heap for merging and writing a message, independent of its length. */
  private static final int MERGE_BYTES = 1 << 20;

  /** Limit of concurrent messages, even if they are small. */
  private static final int CONCURRENT_MESSAGES_MAX = 32;

  private static final int PERMIT_BYTES = 64 << 10;

  /** One client can use half of it, which is enough for the largest template. */
  private final HeapBudget templates;

  /** Fair, so that large messages are not starved by small ones. */
  private final Semaphore messages;

  private final int messagePermits;

  /** Messages that count in the memory of all clients. Guarded by this. */
  private int running;

  /**
   * @param bytes memory limit of all batches together
   */
  BatchMemoryLimiter(long bytes) {
    int half =
        (int) (Math.clamp(bytes / 2, messageBytes(Integer.MAX_VALUE), 1L << 40) / PERMIT_BYTES);
    this.templates =
        new HeapBudget((long) half * PERMIT_BYTES, Optional.of(HeapShare.BATCH_TEMPLATES));
    this.messages = new Semaphore(half, true);
    this.messagePermits = half;
  }

  private static long treeBytes(long length) {
    return Math.min(length * HEAP_PER_BYTE, TREE_BYTES_MAX);
  }

  /**
   * Returns the memory of a message, which is in memory twice: as the tree before the merge and as
   * the merged document.
   */
  private static long messageBytes(long length) {
    return MERGE_BYTES + 2 * treeBytes(length);
  }

  private int messagePermits(int length) {
    return Math.max(
        (int) Math.ceilDiv(messageBytes(length), (long) PERMIT_BYTES),
        messagePermits / CONCURRENT_MESSAGES_MAX);
  }

  /**
   * Acquires memory for a template if it is available immediately.
   *
   * @param client account or network that the memory counts for
   * @param length length of the template's text in bytes; 0 without a template
   */
  Optional<HeapReservation> tryAcquireTemplate(String client, int length) {
    HeapReservation memory = templates.share(client);
    return memory.take(treeBytes(length)) == HeapReservation.Result.TAKEN
        ? Optional.of(memory)
        : Optional.empty();
  }

  /**
   * Waits for memory for a message and acquires it.
   *
   * @param length length of the text of the message and its template, in bytes
   */
  void acquireMessage(int length) throws InterruptedException {
    HeapShare.BATCH_MESSAGES.admits(messages.availablePermits() >= messagePermits(length));
    messages.acquire(messagePermits(length));
    try {
      reserve(messageBytes(length));
    } catch (InterruptedException e) {
      messages.release(messagePermits(length));
      throw e;
    }
  }

  /** One message always passes, because batches keep their templates while they wait. */
  private synchronized void reserve(long bytes) throws InterruptedException {
    while (running > 0 && !HeapShare.BATCH_MESSAGES.tryReserveExtra(bytes)) {
      wait();
    }
    if (running++ == 0) {
      HeapShare.BATCH_MESSAGES.add(bytes);
    }
  }

  synchronized void releaseMessage(int length) {
    HeapShare.BATCH_MESSAGES.release(messageBytes(length));
    running--;
    notifyAll();
    messages.release(messagePermits(length));
  }
}
