package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.ContentRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Open message of several chunks in one replica, for tests that damage its rows. */
public final class StoredContent implements AutoCloseable {
  private static final MessageId ID = new MessageId(9, 0);

  private final Shard shard = newShard();
  private final LocalGroup group = new LocalGroup((ShardStateMachine) shard.replicatedState());

  /** Stores a message with the given number of chunks. */
  public StoredContent(int chunks) throws Exception {
    shard.bind(group);
    long bytes = 0;
    for (int chunk = 0; chunk < chunks; chunk++) {
      apply(
          Record.newBuilder()
              .setStoreChunk(
                  StoreChunk.newBuilder()
                      .setId(ID.toByteString())
                      .setNumber(chunk)
                      .setBody(content(chunk))));
      bytes += content(chunk).size();
    }
    apply(
        Record.newBuilder()
            .setStoreMessage(
                StoreMessage.newBuilder()
                    .setId(ID.toByteString())
                    .setChunks(chunks)
                    .setBodyBytes(bytes)
                    .addRecipients(
                        Recipient.newBuilder().setSeq(1).setZone("z").setDomain("d.example"))));
    if (shard.message(ID).isEmpty()) {
      throw new IllegalStateException("the message was not stored");
    }
  }

  /** Returns an empty shard without a group. */
  static Shard newShard() {
    return new Shard(
        0,
        "n1",
        TestShardSettings.of(
            Duration.ZERO, Duration.ofMinutes(1), Duration.ZERO, 1 << 20, Optional::empty),
        InstantSource.system(),
        new ControlStateMachine(),
        new TrafficHistory(),
        new PeriodicTasks());
  }

  private void apply(Record.Builder record) throws Exception {
    group.propose(record.build()).get(60, TimeUnit.SECONDS);
  }

  private static ByteString content(int chunk) {
    return ByteString.copyFromUtf8("chunk " + chunk + " of a message\r\n");
  }

  /** Returns the shard, which is bound to a group of this replica only. */
  public Shard shard() {
    return shard;
  }

  /** Returns the group of the shard. */
  RaftGroupHandle group() {
    return group;
  }

  /** Returns the id of the message. */
  public MessageId id() {
    return ID;
  }

  /** Returns the original content of a chunk. */
  public byte[] chunk(int number) {
    return content(number).toByteArray();
  }

  /** Removes the row of a chunk. */
  public void lose(int chunk) {
    group.remove(ShardKeys.BODY, ShardKeys.body(ID, chunk));
  }

  /** Flips one bit in the row of a chunk. */
  public void flip(int chunk) {
    byte[] row = row(chunk, content(chunk));
    row[5] ^= 1;
    group.overwrite(ShardKeys.BODY, ShardKeys.body(ID, chunk), row);
  }

  /** Replaces a chunk by a shorter one with a valid checksum. */
  public void shorten(int chunk) {
    group.overwrite(
        ShardKeys.BODY,
        ShardKeys.body(ID, chunk),
        row(chunk, content(chunk).substring(0, content(chunk).size() - 1)));
  }

  /** Replaces a chunk by a row with a valid checksum, whose bytes are no valid frame. */
  public void storeInvalidFrame(int chunk) {
    group.overwrite(
        ShardKeys.BODY,
        ShardKeys.body(ID, chunk),
        ContentRow.of(ID, chunk, new Chunk(content(chunk), true)));
  }

  private static byte[] row(int chunk, ByteString content) {
    return ContentRow.of(ID, chunk, new Chunk(content, false));
  }

  /** Replaces the row of one chunk by the row of another one. */
  public void misplace(int from, int to) {
    group.overwrite(ShardKeys.BODY, ShardKeys.body(ID, to), row(from, content(from)));
  }

  /** Removes all rows of the message, as if it had ended. */
  public void end(int chunks) {
    for (int chunk = 0; chunk < chunks; chunk++) {
      lose(chunk);
    }
    group.remove(ShardKeys.MESSAGE, ShardKeys.message(ID));
  }

  /**
   * Takes the reason for which the replica was stopped, if any. A reason that is not taken fails
   * {@link #close}.
   */
  public Optional<Throwable> takeStopReason() {
    return group.takeStopReason();
  }

  @Override
  public void close() {
    group.close();
  }
}
