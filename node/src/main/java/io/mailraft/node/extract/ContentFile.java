package io.mailraft.node.extract;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Content of the current message of a backup, as it was stored. */
record ContentFile(Path file) implements MessageContentReader {
  private static final int READ_BYTES = 64 << 10;

  /** Adds a chunk. The chunks of a message directly precede it. */
  void add(StoreChunk chunk) throws IOException {
    append(
        MessageId.of(chunk.getId()),
        new Chunk(chunk.getBody(), chunk.getCompressed()),
        chunk.getNumber() == 0);
  }

  /** Completes the content, so that it can be opened. */
  void complete(StoreMessage message) throws IOException {
    MessageId id = MessageId.of(message.getId());
    if (message.getChunks() == 0) {
      append(id, new Chunk(message.getBody(), message.getCompressed()), true);
    }
    if (Files.size(file) != message.getBodyBytes()) {
      throw new IOException("the content of message " + id + " is incomplete");
    }
  }

  private void append(MessageId id, Chunk chunk, boolean isFirst) throws IOException {
    byte[] content =
        chunk
            .content()
            .orElseThrow(() -> new IOException("the content of message " + id + " is damaged"));
    Files.write(file, content, CREATE, isFirst ? TRUNCATE_EXISTING : APPEND);
  }

  @Override
  public OpenContent open(String messageId) throws IOException {
    InputStream in = Files.newInputStream(file);
    return new OpenContent() {
      @Override
      public byte[] next() throws IOException {
        return in.readNBytes(READ_BYTES);
      }

      @Override
      public void close() {
        try {
          in.close();
        } catch (IOException e) {
          throw new UncheckedIOException("cannot close " + file, e);
        }
      }
    };
  }
}
