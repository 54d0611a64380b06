package io.mailraft.ingress.http.zonemta;

import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderList;
import io.mailraft.mail.spool.HeapReservation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/**
 * Header section of a message in the queue.
 *
 * @param lines fields of the section
 * @param bytes length of the section, including the empty line after it
 */
record StoredHeader(HeaderList lines, long bytes) {
  /**
   * Upper limit of a stored section: the largest limit that can be configured, and the fields that
   * are added.
   */
  private static final int BYTES_MAX = (64 << 20) + (64 << 10);

  /** Heap for each byte of a section: the bytes, the text and the lines that are made from it. */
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
    return new StoredHeader(HeaderList.parse(section.toByteArray(), section.size()), bytes);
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
    int lineBytes = 0;
    while (bytes < BYTES_MAX) {
      byte[] chunk = content.next();
      if (chunk.length == 0) {
        break;
      }
      for (int i = 0; i < chunk.length; i++) {
        if (chunk[i] != '\n') {
          lineBytes += chunk[i] == '\r' ? 0 : 1;
        } else if (lineBytes == 0) {
          sink.write(chunk, i + 1);
          return bytes + i + 1;
        } else {
          lineBytes = 0;
        }
      }
      sink.write(chunk, chunk.length);
      bytes += chunk.length;
    }
    return bytes;
  }
}
