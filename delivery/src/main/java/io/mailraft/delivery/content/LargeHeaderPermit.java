package io.mailraft.delivery.content;

import io.mailraft.delivery.MessageContentReader.OpenContent;
import io.mailraft.runtime.memory.HeapPermits;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;

/**
 * Permit of one transaction to have a large header section in memory (I13). Conversion and signing
 * need several copies of a section, so only a few transactions of the process get the permit at a
 * time. Used by one thread.
 */
final class LargeHeaderPermit {
  /** Size up to which a section of a message or of a part needs no permit. */
  private static final int FREE_BYTES = 64 << 10;

  /** Heap for all copies of a section of 1 MiB, which is the default limit. */
  private static final int HEAP_PER_PERMIT = 8 << 20;

  private static final HeapPermits PERMITS =
      new HeapPermits(HeapShare.LARGE_HEADERS, HEAP_PER_PERMIT);

  private boolean isHeld;

  /** Waits for the permit if a section of this size needs it. */
  void acquireFor(int sectionBytes) {
    if (sectionBytes > FREE_BYTES && !isHeld) {
      PERMITS.acquire();
      isHeld = true;
    }
  }

  /** Releases the permit if this transaction has it. */
  void release() {
    if (isHeld) {
      isHeld = false;
      PERMITS.release();
    }
  }

  /** Returns a content that releases the permit when it is closed. */
  OpenContent releasedBy(OpenContent content) {
    return new OpenContent() {
      @Override
      public byte[] next() throws IOException {
        return content.next();
      }

      @Override
      public void close() {
        release();
        content.close();
      }
    };
  }
}
