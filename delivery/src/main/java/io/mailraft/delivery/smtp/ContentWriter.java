package io.mailraft.delivery.smtp;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.smtp.DefaultLastSmtpContent;
import io.netty.handler.codec.smtp.DefaultSmtpContent;
import io.netty.handler.codec.smtp.LastSmtpContent;
import io.netty.handler.codec.smtp.SmtpContent;
import java.util.concurrent.TimeUnit;

/**
 * Writer of the content of one message, as fast as the socket accepts it, and the final dot. Runs
 * on the connection's event loop.
 *
 * <p>Data that the host does not read stays in this process and would be sent whenever the host
 * reads again, possibly after the lease has expired. So the final dot is written only after the
 * system has accepted all data before it, and the lease is checked at that moment (I5). A small
 * message is written together with its dot, because an empty socket buffer has room for both. If
 * the socket does not accept the dot at once, the connection is closed when the lease expires.
 */
final class ContentWriter {
  private static final int SLICE_BYTES = 64 * 1024;
  private static final int STUFFING_BYTES = 64;

  /** Size that fits into an empty socket buffer on common systems. */
  private static final int WITH_DOT_BYTES_MAX = 16 * 1024;

  private static final long LEASE_CHECK_MILLIS = 100;

  private static final ContentPrefetcher.Piece.Chunk NO_CHUNK =
      new ContentPrefetcher.Piece.Chunk(new byte[0], false);

  /** Callbacks of the transaction. */
  interface Owner {

    /** Returns the header fields to send before the content. */
    byte[] header();

    /** Returns whether the lease is valid, so that the final dot may be sent. */
    boolean leaseIsValid();

    /** Called when the final dot is written. */
    void onDotWritten();

    /** Called when the lease has expired before the final dot was sent. */
    void onLeaseExpired();

    /** Called when the content cannot be read. */
    void onUnreadable();

    /** Called when this host cannot get the content in any form. */
    void onUnsendable(SmtpReply reply);
  }

  private enum State {
    CONTENT,
    DRAINING,
    OVER
  }

  private final SmtpConnection connection;
  private final Channel channel;
  private final ContentPrefetcher feed;
  private final Owner owner;
  private final DotStuffer stuffer = new DotStuffer();
  private State state = State.CONTENT;
  private boolean begun;
  private ContentPrefetcher.Piece.Chunk chunk = NO_CHUNK;
  private int chunkOffset;
  private boolean awaitsBody;

  ContentWriter(SmtpConnection connection, ContentPrefetcher feed, Owner owner) {
    this.connection = connection;
    this.channel = connection.channel();
    this.feed = feed;
    this.owner = owner;
  }

  /** Returns whether the next content is still being read from disk. */
  boolean awaitsBody() {
    return awaitsBody;
  }

  /** Writes content while some is available and the socket accepts it. */
  void pump() {
    if (state == State.DRAINING) {
      connection.deadline(connection.settings().get(ReceiverKey.DATA_BLOCK_TIMEOUT));
    }
    if (state != State.CONTENT) {
      return;
    }
    boolean wrote = false;
    while (channel.isWritable()) {
      if (chunkOffset == chunk.bytes().length) {
        ContentPrefetcher.Piece piece = feed.poll();
        awaitsBody = piece instanceof ContentPrefetcher.Piece.NotYet;
        if (awaitsBody) {
          break;
        }
        if (piece instanceof ContentPrefetcher.Piece.Unsendable(SmtpReply reply)) {
          state = State.OVER;
          owner.onUnsendable(reply);
          return;
        }
        if (!(piece instanceof ContentPrefetcher.Piece.Chunk next)) {
          state = State.OVER;
          owner.onUnreadable();
          return;
        }
        chunk = next;
        chunkOffset = 0;
      }
      wrote = true;
      if (!slice()) {
        return;
      }
    }
    if (wrote) {
      channel.flush();
    }
    connection.deadline(connection.settings().get(ReceiverKey.DATA_BLOCK_TIMEOUT));
  }

  /** Writes the next slice. Returns false if it was the last one. */
  private boolean slice() {
    byte[] header = begun ? new byte[0] : owner.header();
    int length = Math.min(SLICE_BYTES, chunk.bytes().length - chunkOffset);
    boolean last = chunk.last() && chunkOffset + length == chunk.bytes().length;
    ByteBuf slice = channel.alloc().ioBuffer(header.length + length + STUFFING_BYTES);
    slice.writeBytes(header);
    stuffer.write(chunk.bytes(), chunkOffset, length, slice);
    chunkOffset += length;
    if (!last) {
      begun = true;
      connection.write(new DefaultSmtpContent(slice));
      return true;
    }
    stuffer.end(slice);
    // The host can take minutes for its reply, and other transactions may wait for the memory.
    chunk = NO_CHUNK;
    chunkOffset = 0;
    feed.cancel();
    if (begun) {
      channel.flush();
    }
    if (slice.readableBytes() <= WITH_DOT_BYTES_MAX && nothingPending()) {
      end(new DefaultLastSmtpContent(slice));
    } else {
      state = State.DRAINING;
      connection.deadline(connection.settings().get(ReceiverKey.DATA_BLOCK_TIMEOUT));
      write(new DefaultSmtpContent(slice))
          .addListener(left -> {
            if (left.isSuccess()) {
              end(LastSmtpContent.EMPTY_LAST_CONTENT);
            }
          });
    }
    return false;
  }

  private boolean nothingPending() {
    return channel.bytesBeforeUnwritable() >= channel.config().getWriteBufferHighWaterMark();
  }

  private void end(LastSmtpContent last) {
    if (state == State.OVER || connection.over()) {
      last.release();
      return;
    }
    state = State.OVER;
    if (!owner.leaseIsValid()) {
      last.release();
      owner.onLeaseExpired();
      return;
    }
    owner.onDotWritten();
    checkLeaseLater(write(last));
  }

  /** Writes and flushes. Reports a failure to the connection. */
  private ChannelFuture write(SmtpContent content) {
    return channel
        .writeAndFlush(content)
        .addListener(done -> {
          if (!done.isSuccess()) {
            channel.pipeline().fireExceptionCaught(done.cause());
          }
        });
  }

  private void checkLeaseLater(ChannelFuture dot) {
    if (!dot.isDone()) {
      var _ =
          channel
              .eventLoop()
              .schedule(() -> checkLease(dot), LEASE_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void checkLease(ChannelFuture dot) {
    if (dot.isDone() || connection.over()) {
      return;
    }
    if (owner.leaseIsValid()) {
      checkLeaseLater(dot);
    } else {
      owner.onLeaseExpired();
    }
  }
}
