package io.mailraft.admin.diagnose;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.admin.ReadContentResponse;
import io.mailraft.mail.mime.MimePart;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.shard.row.StoredTexts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/** Reads the header section and the text of a queued message. */
public final class ContentRpc {
  /** Beginning of a message that is read (I13). */
  private static final int MESSAGE_BYTES_MAX = 1 << 20;

  private static final int HEADER_BYTES_MAX = 64 << 10;
  private static final int TEXT_BYTES_MAX = 256 << 10;
  private static final int PARTS_MAX = 100;
  private static final int TYPE_CHARS_MAX = 100;

  private ContentRpc() {}

  /**
   * Returns the content.
   *
   * @throws IllegalArgumentException if the id is invalid
   * @throws NoSuchElementException if the message is unknown or has ended
   */
  public static ReadContentResponse read(QueueBrowser browser, String id)
      throws QueueException, IOException {
    OpenMessage open =
        browser
            .message(MessageId.parse(id))
            .orElseThrow(() ->
                new NoSuchElementException(
                    "no message "
                        + id
                        + " is in the queue; content is deleted when the last delivery ends"));
    MessageContent content = browser.content(open.id());
    ByteArrayOutputStream start = new ByteArrayOutputStream();
    while (start.size() < MESSAGE_BYTES_MAX) {
      byte[] chunk = content.next();
      if (chunk.length == 0) {
        break;
      }
      start.write(chunk, 0, Math.min(chunk.length, MESSAGE_BYTES_MAX - start.size()));
    }
    byte[] message = start.toByteArray();
    MimePart whole = MimePart.of(message, 0, message.length);
    List<MimePart> parts = whole.leaves().limit(PARTS_MAX).toList();
    Optional<MimePart> text =
        parts.stream()
            .filter(part -> part.type().type().equals("text"))
            .min(Comparator.comparing(part -> !part.type().subtype().equals("plain")));
    return ReadContentResponse.newBuilder()
        .setHeader(
            new String(message, 0, Math.min(whole.body(), HEADER_BYTES_MAX), UTF_8).stripTrailing())
        .setText(text.map(part -> part.text(TEXT_BYTES_MAX)).orElse(""))
        .addAllParts(
            parts.stream()
                .map(part -> StoredTexts.shortened(part.type().mediaType(), TYPE_CHARS_MAX))
                .toList())
        .setTruncated(
            message.length < open.contentBytes()
                || whole.body() > HEADER_BYTES_MAX
                || text.filter(part -> part.end() - part.body() > TEXT_BYTES_MAX).isPresent())
        .build();
  }
}
