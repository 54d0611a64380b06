package io.mailraft.mail.spool;

import io.mailraft.runtime.file.BlockInputStream;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * View of the content of a complete {@link SpoolFile} for threads that can be interrupted. An
 * interrupt during a read from the file itself would close the file for everybody. The view stays
 * valid after the spool file was closed.
 */
public final class SpooledView {
  private final MemorySegment head;
  private final byte[] tail;
  private final int tailBytes;

  /**
   * @param head mapped part that is on disk
   * @param tail buffer with the rest, which nobody changes any more
   */
  SpooledView(MemorySegment head, byte[] tail, int tailBytes) {
    this.head = head;
    this.tail = tail;
    this.tailBytes = tailBytes;
  }

  /** Returns a new stream of the whole content. */
  public InputStream open() {
    InputStream rest = new ByteArrayInputStream(tail, 0, tailBytes);
    return head.byteSize() == 0 ? rest : new SequenceInputStream(new Mapped(head), rest);
  }

  private static final class Mapped extends BlockInputStream {
    private final MemorySegment content;
    private long position;

    Mapped(MemorySegment content) {
      this.content = content;
    }

    @Override
    protected int readBlock(byte[] to, int offset, int count) {
      int step = (int) Math.min(count, content.byteSize() - position);
      if (step == 0) {
        return -1;
      }
      MemorySegment.copy(content, ValueLayout.JAVA_BYTE, position, to, offset, step);
      position += step;
      return step;
    }
  }
}
