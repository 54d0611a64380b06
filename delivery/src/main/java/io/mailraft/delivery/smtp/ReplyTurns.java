package io.mailraft.delivery.smtp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limit of the time that an event loop spends on the input of all remote hosts in one turn (I13).
 *
 * <p>A limit of bytes for each connection is not enough: one TLS record can contain hundreds of
 * session tickets, and those of many connections add up until the node counts as stalled. When the
 * time is over, input waits in a line, and its socket is not read. The connection that has recently
 * cost the least is served first (start-time fair queuing).
 *
 * <p>The handler is the first of its pipeline. Used only by the event loop.
 */
final class ReplyTurns extends ChannelDuplexHandler {
  private static final long TURN_NANOS = 20_000_000;

  private static final FastThreadLocal<Line> LINES =
      new FastThreadLocal<>() {
        @Override
        protected Line initialValue() {
          return new Line();
        }
      };

  /** Input that waits; one read, because the socket is not read meanwhile. */
  private final Queue<ByteBuf> waiting = new ArrayDeque<>(1);

  private @Nullable ChannelHandlerContext context;

  /** Position in the line. It grows by the cost of each read. */
  private long placeNanos;

  /** The connections of one event loop whose input waits. */
  private static final class Line {
    private final Queue<ReplyTurns> connections =
        new PriorityQueue<>(Comparator.comparingLong(connection -> connection.placeNanos));

    /** Position of the connection that was served last. */
    private long frontNanos;

    /** Work since the previous pause. */
    private long workNanos;

    /** Whether a turn runs or is scheduled. */
    private boolean isBusy;

    void add(ReplyTurns connection, EventExecutor loop) {
      connection.placeNanos = Math.max(connection.placeNanos, frontNanos);
      connections.add(connection);
      if (!isBusy) {
        takeTurn(loop);
      }
    }

    private void takeTurn(EventExecutor loop) {
      isBusy = true;
      while (workNanos < TURN_NANOS && !connections.isEmpty()) {
        ReplyTurns next = connections.remove();
        frontNanos = next.placeNanos;
        long startNanos = System.nanoTime();
        next.forward();
        long nanos = System.nanoTime() - startNanos;
        workNanos += nanos;
        next.placeNanos += nanos;
      }
      isBusy = workNanos >= TURN_NANOS;
      if (isBusy) {
        workNanos = 0;
        // Unlike a plain task, a scheduled one lets the loop poll its sockets first.
        var _ = loop.schedule(() -> takeTurn(loop), 0, TimeUnit.NANOSECONDS);
      }
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    this.context = context;
    waiting.add((ByteBuf) message);
    if (waiting.size() == 1) {
      LINES.get().add(this, context.executor());
    }
    if (!waiting.isEmpty()) {
      context.channel().config().setAutoRead(false);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    // The event follows the input when that is forwarded.
  }

  /** The decoders ask for more input themselves. */
  @Override
  public void read(ChannelHandlerContext context) {
    if (waiting.isEmpty()) {
      context.read();
    }
  }

  private void forward() {
    ChannelHandlerContext own = context;
    while (own != null && !waiting.isEmpty()) {
      ByteBuf bytes = waiting.remove();
      own.channel().config().setAutoRead(waiting.isEmpty());
      own.fireChannelRead(bytes);
      own.fireChannelReadComplete();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (!waiting.isEmpty()) {
      LINES.get().connections.remove(this);
      waiting.forEach(ByteBuf::release);
      waiting.clear();
    }
  }
}
