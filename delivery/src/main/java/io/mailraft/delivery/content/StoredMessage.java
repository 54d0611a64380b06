package io.mailraft.delivery.content;

import io.mailraft.delivery.MessageContentReader.OpenContent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/** Stored message whose header section has been read. */
final class StoredMessage implements OpenContent {
  private final OpenContent content;
  private final byte[] header;

  /** Begin of the body, which was read together with the header section. */
  private byte[] early;

  private StoredMessage(OpenContent content, byte[] header, byte[] early) {
    this.content = content;
    this.header = header;
    this.early = early;
  }

  /**
   * Reads the header section.
   *
   * @param content content as stored; closed by this message, or if an exception is thrown
   * @param permit acquired if the section is large; the caller releases it
   */
  static StoredMessage open(OpenContent content, LargeHeaderPermit permit) throws IOException {
    try {
      byte[] read = content.next();
      int end = headerEnd(read, 0);
      permit.acquireFor(end < 0 ? read.length : end);
      if (end < 0) {
        // Most sections are in the first chunk.
        ByteArrayOutputStream joined = new ByteArrayOutputStream(2 * read.length);
        joined.writeBytes(read);
        for (byte[] next = content.next(); end < 0 && next.length > 0; next = content.next()) {
          int searched = Math.max(0, joined.size() - 3);
          joined.writeBytes(next);
          read = joined.toByteArray();
          end = headerEnd(read, searched);
          permit.acquireFor(end < 0 ? read.length : end);
          if (end >= 0) {
            break;
          }
        }
        end = end < 0 ? read.length : end;
      }
      return new StoredMessage(
          content,
          Arrays.copyOf(read, end),
          Arrays.copyOfRange(read, Math.min(read.length, end + 2), read.length));
    } catch (IOException | RuntimeException e) {
      content.close();
      throw e;
    }
  }

  /** Returns the position of the empty line after the section; -1 if it is not in the content. */
  private static int headerEnd(byte[] content, int from) {
    if (content.length >= 2 && content[0] == '\r' && content[1] == '\n') {
      return 0;
    }
    for (int i = from; i + 3 < content.length; i++) {
      if (content[i] == '\r' && content[i + 1] == '\n' && content[i + 2] == '\r') {
        return i + 2;
      }
    }
    return -1;
  }

  /** Returns the header section without the empty line after it. */
  byte[] header() {
    return header;
  }

  /** Returns the next chunk of the body. */
  @Override
  public byte[] next() throws IOException {
    if (early.length > 0) {
      byte[] chunk = early;
      early = new byte[0];
      return chunk;
    }
    return content.next();
  }

  @Override
  public void close() {
    content.close();
  }
}
