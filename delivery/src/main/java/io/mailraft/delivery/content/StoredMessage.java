package io.mailraft.delivery.content;

import io.mailraft.delivery.MessageContentReader.OpenContent;
import io.mailraft.mail.header.HeaderSectionEnd;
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
      HeaderSectionEnd search = new HeaderSectionEnd();
      ByteArrayOutputStream earlier = new ByteArrayOutputStream(0);
      for (byte[] chunk = content.next(); chunk.length > 0; chunk = content.next()) {
        int body = search.find(chunk, 0, chunk.length);
        permit.acquireFor(earlier.size() + (body < 0 ? chunk.length : body));
        if (body >= 0) {
          byte[] early = Arrays.copyOfRange(chunk, body, chunk.length);
          // Most sections are in the first chunk, and need only one copy.
          if (earlier.size() > 0) {
            earlier.write(chunk, 0, body);
            chunk = earlier.toByteArray();
            body = chunk.length;
          }
          return new StoredMessage(
              content, Arrays.copyOf(chunk, body - search.emptyLineBytes()), early);
        }
        earlier.writeBytes(chunk);
      }
      return new StoredMessage(content, earlier.toByteArray(), new byte[0]);
    } catch (IOException | RuntimeException e) {
      content.close();
      throw e;
    }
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
