package io.mailraft.replication.raft.ratis;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reader of the entries in one segment of Ratis' log. A segment is {@code RaftLog1}, then for each
 * entry its length as a varint, a {@code LogEntryProto}, and the CRC32C of both. Zeros fill the
 * rest of the file.
 */
public final class LogSegmentReader {
  static final int HEADER_BYTES = 8;
  private static final byte[] HEADER = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
  private static final int CRC_BYTES = 4;
  private static final int VARINT_BYTES_MAX = 5;

  /** Size of a disk sector. A sector is written completely or not at all. */
  private static final int SECTOR_BYTES = 512;

  /** Tags of the first two fields of a {@code LogEntryProto}: its term and its index. */
  private static final int TERM_TAG = 1 << 3;

  private static final int INDEX_TAG = 2 << 3;

  private final byte[] bytes;
  private final int entryBytesMax;
  private int at = HEADER_BYTES;

  /**
   * @param bytes content of the file
   * @param entryBytesMax largest valid length of an entry
   */
  public LogSegmentReader(byte[] bytes, int entryBytesMax) {
    this.bytes = bytes;
    this.entryBytesMax = entryBytesMax;
  }

  /** Content at a position of the file. */
  public sealed interface Frame {
    /** Complete entry. */
    record Whole(long index, int next) implements Frame {}

    /** End of the entries: zeros up to the end of the file, or nothing. */
    record End() implements Frame {}

    /**
     * Incomplete entry, of which sectors were not written. This result assumes that the length of
     * the entry is correct.
     *
     * @param end end of the entry; its start if it has no length
     */
    record Torn(int end) implements Frame {}

    /** The file ends before the entry, if the length of the entry is correct. */
    record Cut() implements Frame {}

    /** Damaged entry, which was complete on disk before. */
    record Damaged() implements Frame {}
  }

  /**
   * Returns whether the file starts with the header of a segment. A new file may contain only
   * zeros.
   */
  boolean hasHeader() {
    return startsAs(HEADER.length);
  }

  /** Returns whether the header is incomplete and followed by zeros only. */
  boolean hasTornHeader() {
    int written = 0;
    while (written < bytes.length && written < HEADER_BYTES && bytes[written] == HEADER[written]) {
      written++;
    }
    return isZero(written, bytes.length);
  }

  private boolean startsAs(int length) {
    for (int i = 0; i < length; i++) {
      if (i >= bytes.length || bytes[i] != HEADER[i]) {
        return false;
      }
    }
    return true;
  }

  /** Returns the offset of the next frame. */
  public int offset() {
    return at;
  }

  /** Returns the next frame. Moves forward only after a complete entry. */
  public Frame next() {
    Frame frame = frame(at);
    if (frame instanceof Frame.Whole whole) {
      at = whole.next();
    }
    return frame;
  }

  /**
   * Returns whether a complete entry with an index in a range starts after the start of the current
   * frame and before an offset. The length of the current frame is wrong then.
   */
  boolean hasLaterEntry(long fromIndex, long toIndex, int before) {
    return laterEntry(fromIndex, toIndex, before) >= 0;
  }

  /**
   * Moves past damage, to the next complete entry with an index in a range. Returns false if there
   * is none.
   */
  boolean skipDamage(long fromIndex, long toIndex) {
    int next = laterEntry(fromIndex, toIndex, bytes.length);
    at = Math.max(at, next);
    return next >= 0;
  }

  private int laterEntry(long fromIndex, long toIndex, int before) {
    for (int from = at + 1; from < Math.min(before, bytes.length - CRC_BYTES); from++) {
      // Cheap check first: an entry starts with the tag of its term, or of its index in term 0.
      if (looksLikeEntry(from)
          && frame(from) instanceof Frame.Whole whole
          && whole.index() >= fromIndex
          && whole.index() <= toIndex) {
        return from;
      }
    }
    return -1;
  }

  private boolean looksLikeEntry(int from) {
    for (int length = 1; length <= VARINT_BYTES_MAX && from + length < bytes.length; length++) {
      if (bytes[from + length - 1] >= 0) {
        return bytes[from] != 0
            && (bytes[from + length] == TERM_TAG || bytes[from + length] == INDEX_TAG);
      }
    }
    return false;
  }

  private Frame frame(int from) {
    if (isZero(from, bytes.length)) {
      return new Frame.End();
    }
    if (isZero(from, Math.min(bytes.length, sectorEnd(from)))) {
      return new Frame.Torn(from);
    }
    long length = 0;
    int content = from;
    boolean ended = false;
    while (!ended && content < bytes.length && content - from < VARINT_BYTES_MAX) {
      length |= (bytes[content] & 0x7fL) << (7 * (content - from));
      ended = bytes[content] >= 0;
      content++;
    }
    if (!ended) {
      return content == bytes.length ? new Frame.Cut() : new Frame.Damaged();
    }
    if (length == 0 || length > entryBytesMax) {
      return new Frame.Damaged();
    }
    long end = content + length + CRC_BYTES;
    if (end > bytes.length) {
      return new Frame.Cut();
    }
    int crcAt = (int) end - CRC_BYTES;
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, crcAt - from);
    if ((int) crc.getValue() == intAt(crcAt)) {
      return new Frame.Whole(index(content, crcAt), (int) end);
    }
    return hasMissingSector(from, (int) end) ? new Frame.Torn((int) end) : new Frame.Damaged();
  }

  /** Returns whether any sector contains only zeros between two offsets. */
  private boolean hasMissingSector(int from, int end) {
    for (int part = from; part < end; part = sectorEnd(part)) {
      if (isZero(part, Math.min(end, sectorEnd(part)))) {
        return true;
      }
    }
    return false;
  }

  private static int sectorEnd(int offset) {
    return (offset / SECTOR_BYTES + 1) * SECTOR_BYTES;
  }

  private boolean isZero(int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }

  private int intAt(int from) {
    return ByteBuffer.wrap(bytes).getInt(from);
  }

  /** Returns the index of an entry. Protocol Buffers omit it if it is 0. */
  private long index(int content, int end) {
    int position = content;
    long index = 0;
    while (position < end && (bytes[position] == TERM_TAG || bytes[position] == INDEX_TAG)) {
      boolean isIndex = bytes[position] == INDEX_TAG;
      position++;
      long value = 0;
      for (int shift = 0; position < end && shift < 64; shift += 7) {
        byte part = bytes[position++];
        value |= (part & 0x7fL) << shift;
        if (part >= 0) {
          break;
        }
      }
      if (isIndex) {
        index = value;
      }
    }
    return index;
  }
}
