package io.mailraft.ingress.http.zonemta;

import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionEnd;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/**
 * Header section of a message in the queue.
 *
 * @param fields fields of the section
 * @param bytes length of the section, including the empty line after it
 */
record StoredHeader(HeaderFields fields, long bytes) {
  /**
   * Upper limit of a stored section: the largest limit that can be configured, and the fields that
   * are added.
   */
  private static final int BYTES_MAX = (64 << 20) + (64 << 10);

  /** Heap for each byte of a section: the bytes, their copies, and the text of a field. */
  private static final int HEAP_PER_BYTE = 5;

  /**
   * Reads the section.
   *
   * @param content content, positioned at its first chunk
   * @param heap reservation for the result
   * @throws QueueException if the message is no longer stored
   * @throws IOException if there is no memory for the section
   */
  static StoredHeader read(MessageContent content, HeapReservation heap)
      throws QueueException, IOException {
    ByteArrayOutputStream section = new ByteArrayOutputStream();
    long bytes =
        scan(
            content,
            (chunk, count) -> {
              InputException.take(heap, (long) HEAP_PER_BYTE * count, () -> "the header section");
              section.write(chunk, 0, count);
            });
    return new StoredHeader(HeaderFields.parse(section.toByteArray()), bytes);
  }

  /** Returns the length of the section, including the empty line after it. Keeps no content. */
  static long length(MessageContent content) throws QueueException, IOException {
    return scan(content, (_, _) -> {});
  }

  /** Receiver of the first bytes of each chunk, as far as they belong to the section. */
  @FunctionalInterface
  private interface Sink {
    void write(byte[] chunk, int count) throws IOException;
  }

  private static long scan(MessageContent content, Sink sink) throws QueueException, IOException {
    long bytes = 0;
    HeaderSectionEnd search = new HeaderSectionEnd();
    while (bytes < BYTES_MAX) {
      byte[] chunk = content.next();
      if (chunk.length == 0) {
        break;
      }
      int body = search.find(chunk, 0, chunk.length);
      if (body >= 0) {
        sink.write(chunk, body);
        return bytes + body;
      }
      sink.write(chunk, chunk.length);
      bytes += chunk.length;
    }
    return bytes;
  }
}
