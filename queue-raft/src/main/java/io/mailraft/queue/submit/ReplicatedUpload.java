package io.mailraft.queue.submit;

import io.mailraft.api.link.Refused;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.replica.DiskSpaceMonitor;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.replication.raft.ApplyResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Upload of a message to one shard. */
final class ReplicatedUpload implements Upload {

  /** Maximum number of chunks in flight. */
  static final int IN_FLIGHT_MAX = 8;

  private static final int FIRST_BYTES = UploadMemory.PIECE_BYTES;

  private final MessageId id;
  private final Optional<RequestKey> key;
  private final int keyShards;
  private final LeaderClient shard;
  private final UploadMemory memory;
  private final DiskSpaceMonitor disk;
  private final Duration timeout;
  private final ArrayDeque<CompletableFuture<ApplyResult>> inFlight = new ArrayDeque<>();
  private byte[] buffer = new byte[0];
  private int filled;
  private int chunks;
  private long bytes;
  private boolean closed;

  /**
   * @param keyShards number of shards from which the shard of the key was selected
   */
  ReplicatedUpload(
      MessageId id,
      Optional<RequestKey> key,
      int keyShards,
      LeaderClient shard,
      UploadMemory memory,
      DiskSpaceMonitor disk,
      Duration timeout) {
    this.id = id;
    this.key = key;
    this.keyShards = keyShards;
    this.shard = shard;
    this.memory = memory;
    this.disk = disk;
    this.timeout = timeout;
  }

  @Override
  public MessageId id() {
    return id;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public void write(ByteBuffer content) throws QueueException {
    if (closed) {
      throw new IllegalStateException("upload " + id + " is closed");
    }
    while (content.hasRemaining()) {
      if (filled == buffer.length) {
        makeRoom();
      }
      int count = Math.min(content.remaining(), buffer.length - filled);
      content.get(buffer, filled, count);
      filled += count;
      bytes += count;
    }
  }

  private void makeRoom() throws QueueException {
    if (buffer.length == 0) {
      allocateBuffer();
    } else if (buffer.length < Chunk.BYTES_MAX && memory.tryAllocate(pieces(buffer.length))) {
      buffer = Arrays.copyOf(buffer, buffer.length * 2);
    } else {
      storeChunk();
      allocateBuffer();
    }
  }

  private void allocateBuffer() throws QueueException {
    try {
      if (!memory.awaitPiece(timeout)) {
        throw new QueueException(
            Reason.BUSY, "timeout while waiting for memory: other uploads use all of it");
      }
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    }
    // A message with one chunk probably fills the next one, too, so it gets a full buffer at once.
    boolean whole = chunks > 0 && memory.tryAllocate(pieces(Chunk.BYTES_MAX - FIRST_BYTES));
    buffer = new byte[whole ? Chunk.BYTES_MAX : FIRST_BYTES];
    filled = 0;
  }

  private static int pieces(int length) {
    return length / UploadMemory.PIECE_BYTES;
  }

  /**
   * Submits the buffer as a chunk. Its memory is released when the chunk is stored or has failed.
   */
  private void storeChunk() throws QueueException {
    if (disk.full()) {
      throw new QueueException(Reason.DISK_FULL, "the disk of this node is nearly full");
    }
    int pieces = pieces(buffer.length);
    Chunk chunk = Chunk.of(buffer, filled);
    Record record =
        Record.newBuilder()
            .setStoreChunk(
                StoreChunk.newBuilder()
                    .setId(id.toByteString())
                    .setNumber(chunks++)
                    .setBody(chunk.bytes())
                    .setCompressed(chunk.compressed()))
            .build();
    buffer = new byte[0];
    filled = 0;
    inFlight.add(
        shard.submit(record, timeout).whenComplete((value, failure) -> memory.release(pieces)));
    while (inFlight.size() >= IN_FLIGHT_MAX) {
      await(inFlight.remove());
    }
  }

  /** Waits for the result of a record and returns its value. */
  private long await(CompletableFuture<ApplyResult> result) throws QueueException {
    return switch (LeaderClient.await(result)) {
      case ApplyResult.Accepted(long _, long value) -> value;
      case ApplyResult.Refused refused -> throw rejection(refused);
    };
  }

  static QueueException rejection(ApplyResult.Refused refused) {
    // A code of a later version must not make the client give up its message.
    Reason reason =
        switch (refused.reason()) {
          case INVALID -> Reason.INVALID;
          case KEY_USED -> Reason.KEY_USED;
          case CHUNKS_GONE -> Reason.COLLECTED;
          default -> Reason.BUSY;
        };
    return new QueueException(reason, refused.detail() + " (log index " + refused.index() + ")");
  }

  @Override
  public Optional<MessageId> findOriginal() throws QueueException {
    if (key.isEmpty()) {
      return Optional.empty();
    }
    // A message without recipients is not stored: apply checks the key, then rejects the record. In
    // the log this record follows all earlier records with the same key.
    StoreMessage query =
        StoreMessage.newBuilder()
            .setId(id.toByteString())
            .setIdempotency(key.get().record())
            .build();
    ApplyResult result =
        LeaderClient.await(
            shard.submit(Record.newBuilder().setStoreMessage(query).build(), timeout));
    return switch (result) {
      case ApplyResult.Accepted(long _, long stem) -> Optional.of(new MessageId(stem, id.shard()));
      case ApplyResult.Refused refused when refused.reason() == Refused.Reason.KEY_USED ->
          throw rejection(refused);
      case ApplyResult.Refused _ -> Optional.empty();
    };
  }

  @Override
  public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
    if (closed) {
      throw new IllegalStateException("upload " + id + " is closed");
    }
    if (envelope.getSerializedSize() > StoredTexts.ENVELOPE_BYTES_MAX) {
      String text =
          "The envelope, tags and metadata of the message have %d bytes; the limit is %d"
              .formatted(envelope.getSerializedSize(), StoredTexts.ENVELOPE_BYTES_MAX);
      throw new QueueException(QueueException.Reason.INVALID, text, text);
    }
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(id.toByteString())
            .setEnvelope(envelope)
            .setBodyBytes(bytes)
            .addAllRecipients(recipients);
    if (chunks == 0) {
      Chunk chunk = Chunk.of(buffer, filled);
      message.setBody(chunk.bytes()).setCompressed(chunk.compressed());
    } else {
      if (filled > 0) {
        storeChunk();
      }
      while (!inFlight.isEmpty()) {
        await(inFlight.remove());
      }
      message.setChunks(chunks);
    }
    key.ifPresent(given -> message.setIdempotency(given.record()).setKeyShards(keyShards));
    // If the answer is lost, the record is submitted again and may be applied twice. The second
    // time
    // its idempotency key, if any, returns this message.
    long stem = await(shard.submit(Record.newBuilder().setStoreMessage(message).build(), timeout));
    closed = true;
    giveBackBuffer();
    return key.isPresent() ? new MessageId(stem, id.shard()) : id;
  }

  private void giveBackBuffer() {
    memory.release(pieces(buffer.length));
    buffer = new byte[0];
    filled = 0;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    giveBackBuffer();
    if (chunks > 0) {
      // Optional: chunks that remain are deleted after the upload timeout. A commit whose answer
      // was
      // lost is safe. If it was applied before this record, the message is visible and is not
      // deleted. If it is applied after this record, it is rejected, because its chunks are
      // missing.
      var _ =
          shard.submit(
              Record.newBuilder()
                  .setDropUploads(DropUploads.newBuilder().addIds(id.toByteString()))
                  .build(),
              timeout);
    }
  }
}
