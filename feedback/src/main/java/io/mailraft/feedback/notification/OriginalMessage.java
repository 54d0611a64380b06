package io.mailraft.feedback.notification;

import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionEnd;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/**
 * Content of the message that a notification is about. The header section is read first; the body
 * can follow.
 */
final class OriginalMessage {
  /** Limit of the returned header section, in bytes. */
  static final int HEADER_BYTES_MAX = 64 << 10;

  private final MessageContent content;
  private final byte[] header;
  private final boolean headerCut;
  private byte[] chunk = new byte[0];
  private int position;

  /**
   * Reads the header section. If it exceeds the limit, the last fields are left out.
   *
   * @throws QueueException if the message has ended
   */
  OriginalMessage(MessageContent content) throws QueueException {
    this.content = content;
    ByteArrayOutputStream section = new ByteArrayOutputStream();
    HeaderSectionEnd search = new HeaderSectionEnd();
    int body = -1;
    // One byte more than the limit shows whether the last field is complete.
    while (body < 0 && section.size() <= HEADER_BYTES_MAX && more()) {
      int limit = Math.min(chunk.length, position + HEADER_BYTES_MAX + 1 - section.size());
      body = search.find(chunk, position, limit);
      int end = body < 0 ? limit : body;
      section.write(chunk, position, end - position);
      position = end;
    }
    byte[] bytes = section.toByteArray();
    int fieldsEnd = 0;
    for (HeaderFields.Field field : HeaderFields.parse(bytes)) {
      fieldsEnd = field.end() <= HEADER_BYTES_MAX ? field.end() : fieldsEnd;
    }
    header = Arrays.copyOf(bytes, fieldsEnd);
    headerCut = bytes.length > HEADER_BYTES_MAX;
  }

  /** Returns whether the header section exceeds the limit. */
  boolean isHeaderCut() {
    return headerCut;
  }

  private boolean more() throws QueueException {
    while (position == chunk.length) {
      chunk = nextChunk();
      position = 0;
      if (chunk.length == 0) {
        return false;
      }
    }
    return true;
  }

  private byte[] nextChunk() throws QueueException {
    try {
      return content.next();
    } catch (QueueException e) {
      if (e.reason() == QueueException.Reason.INVALID) {
        // For NotificationSender, this reason means "already stored". It would repeat without a
        // pause.
        throw new IllegalStateException(e.getMessage(), e);
      }
      throw e;
    }
  }

  /** Returns the header fields as they were stored, without the empty line. */
  byte[] header() {
    return header.clone();
  }

  /**
   * Returns the next part of the body; an empty array at the end. Only valid if the header section
   * is within the limit.
   */
  byte[] nextBody() throws QueueException {
    if (!more()) {
      return new byte[0];
    }
    byte[] rest = Arrays.copyOfRange(chunk, position, chunk.length);
    position = chunk.length;
    return rest;
  }
}
