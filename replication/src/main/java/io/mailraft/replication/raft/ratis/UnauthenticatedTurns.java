package io.mailraft.replication.raft.ratis;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelDuplexHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.codec.ByteToMessageDecoder;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Limit of the time that one event loop of the Raft port spends on all connections without
 * authentication together (I13). The loop also carries the heartbeats of members.
 *
 * <p>The input of such connections is processed in small slices, first that of the connection that
 * has cost the least. A member that connects therefore overtakes a flood. Used only by the event
 * loop.
 */
final class UnauthenticatedTurns {
  /** An HTTP/2 frame of a dozen bytes can repeat a call with 8 KiB of metadata. */
  private static final int SLICE_BYTES = 256;

  /** Netty reads 64 KiB at a time, but all that is left when the caller has closed its side. */
  private static final int WAITING_BYTES_MAX = 256 << 10;

  private static final long TURN_NANOS = 1_000_000;

  /** These connections therefore get about an eighth of the time, including TLS handshakes. */
  private static final int PAUSE_PER_WORK = 7;

  /** A turn that includes a freeze of the process must not keep members out for long. */
  private static final long PAUSE_NANOS_MAX = 20_000_000;

  private final EventExecutor loop;
  private final Queue<Input> line =
      new PriorityQueue<>(Comparator.comparingLong(input -> input.costNanos));

  /** Work since the previous pause. */
  private long workNanos;

  /** Whether a turn runs or is scheduled. */
  private boolean isBusy;

  UnauthenticatedTurns(EventExecutor loop) {
    this.loop = loop;
  }

  /** Returns the first handler for the pipeline of a connection of this event loop. */
  ChannelHandler newHandler(BooleanSupplier isAuthenticated) {
    return new Input(isAuthenticated);
  }

  private void takeTurn() {
    isBusy = true;
    while (workNanos < TURN_NANOS && !line.isEmpty()) {
      Input input = line.remove();
      long startNanos = System.nanoTime();
      input.forward();
      long nanos = System.nanoTime() - startNanos;
      workNanos += nanos;
      input.costNanos += nanos;
      if (input.isWaiting()) {
        line.add(input);
      } else {
        input.readAgain();
      }
    }
    isBusy = workNanos >= TURN_NANOS;
    if (isBusy) {
      long pauseNanos = Math.min(PAUSE_PER_WORK * workNanos, PAUSE_NANOS_MAX);
      workNanos = 0;
      var _ = loop.schedule(this::takeTurn, pauseNanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Bytes that wait at one place of a pipeline. */
  private static final class Waiting {
    private final ChannelHandlerContext context;
    private ByteBuf bytes = Unpooled.EMPTY_BUFFER;

    Waiting(ChannelHandlerContext context) {
      this.context = context;
    }

    void add(Object message) {
      bytes =
          ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(context.alloc(), bytes, (ByteBuf) message);
    }

    void forward(int bytesMax) {
      ByteBuf slice = bytes.readRetainedSlice(Math.min(bytesMax, bytes.readableBytes()));
      if (!bytes.isReadable()) {
        discard();
      }
      context.fireChannelRead(slice);
      context.fireChannelReadComplete();
    }

    void discard() {
      bytes.release();
      bytes = Unpooled.EMPTY_BUFFER;
    }
  }

  /** Input of one connection. The socket is not read while some of it waits. */
  private final class Input extends ChannelDuplexHandler {
    private final BooleanSupplier isAuthenticated;
    private @Nullable Waiting received;

    /** Input in front of the HTTP/2 handler, because TLS releases a whole record at once. */
    private @Nullable Waiting decrypted;

    private long costNanos;

    Input(BooleanSupplier isAuthenticated) {
      this.isAuthenticated = isAuthenticated;
    }

    private static boolean hasBytes(@Nullable Waiting waiting) {
      return waiting != null && waiting.bytes.isReadable();
    }

    boolean isWaiting() {
      return hasBytes(received) || hasBytes(decrypted);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      boolean isInLine = isWaiting();
      if (!isInLine && isAuthenticated.getAsBoolean()) {
        context.fireChannelRead(message);
        return;
      }
      if (received == null) {
        received = new Waiting(context);
      }
      received.add(message);
      if (received.bytes.readableBytes() > WAITING_BYTES_MAX) {
        discard();
        var _ = context.close();
      } else if (!isInLine) {
        line.add(this);
        if (!isBusy) {
          takeTurn();
        }
        context.channel().config().setAutoRead(!isWaiting());
      }
    }

    /** The handlers of TLS and HTTP/2 ask for more input themselves. */
    @Override
    public void read(ChannelHandlerContext context) {
      if (!isWaiting()) {
        context.read();
      }
    }

    /** Forwards one slice; for a member, all that waits at one place. */
    void forward() {
      if (received != null && decrypted == null) {
        holdDecrypted(received.context);
      }
      Waiting next = hasBytes(decrypted) ? decrypted : received;
      if (next == null || !next.context.channel().isActive()) {
        discard();
      } else {
        next.forward(isAuthenticated.getAsBoolean() ? Integer.MAX_VALUE : SLICE_BYTES);
      }
    }

    /** gRPC adds the handler of HTTP/2 after the TLS handshake. */
    private void holdDecrypted(ChannelHandlerContext first) {
      ChannelHandlerContext http2 = first.pipeline().context(Http2ConnectionHandler.class);
      if (http2 == null) {
        return;
      }
      ChannelHandler holder =
          new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
              if (decrypted == null || (!hasBytes(decrypted) && isAuthenticated.getAsBoolean())) {
                context.fireChannelRead(message);
              } else {
                decrypted.add(message);
              }
            }
          };
      decrypted =
          new Waiting(first.pipeline().addBefore(http2.name(), null, holder).context(holder));
    }

    void readAgain() {
      if (received != null) {
        received.context.channel().config().setAutoRead(true);
      }
    }

    private void discard() {
      if (received != null) {
        received.discard();
      }
      if (decrypted != null) {
        decrypted.discard();
      }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      discard();
      line.remove(this);
    }
  }
}
