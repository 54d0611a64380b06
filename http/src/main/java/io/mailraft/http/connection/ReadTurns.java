package io.mailraft.http.connection;

import io.mailraft.runtime.limit.ClientNetwork;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limit of the work for one connection in each turn of its event loop (I13). A turn of all
 * connections must be shorter than the time after which the node counts as stalled.
 *
 * <p>A limit of bytes is not enough: an HTTP/2 frame of 13 bytes can repeat a request of several
 * KiB, and TLS releases a whole record at once. The server therefore gets one frame after the
 * other, and the rest waits in the {@link TurnLine} when the time is over. A second handler in
 * front of TLS does the same for handshakes and key updates. Used only by the event loop.
 */
final class ReadTurns extends ChannelInboundHandlerAdapter {
  /** Netty's default is 1 MiB, which takes a quarter of a second with TLS key updates. */
  private static final int READ_BYTES_MAX = 8 << 10;

  /** Reached only if a connection waits in the line for tens of thousands of turns. */
  private static final int WAITING_BYTES_MAX = 64 << 10;

  private static final long TURN_NANOS = 200_000;
  private static final int SLICE_BYTES = 2 << 10;
  private static final int FRAME_LENGTH_BYTES = 3;
  private static final ByteBuf PREFACE = Http2CodecUtil.connectionPrefaceBuf();

  private final String client;

  /** Input that the server has not got. If there is any, the connection is in the line. */
  private ByteBuf waiting = Unpooled.EMPTY_BUFFER;

  private @Nullable Input input;

  /** Whether the input is not HTTP/2, but HTTP/1 or TLS. */
  private boolean isUnframed;

  private int prefaceBytes;

  // Position in the current HTTP/2 frame.
  private int lengthBytes;
  private int frameBytesLeft;

  private ReadTurns(String client) {
    this.client = client;
  }

  /** Adds the handler to the pipeline of a new connection, before its {@link FramingCheck}. */
  static void addTo(ChannelPipeline pipeline) {
    String client =
        pipeline.channel().remoteAddress() instanceof InetSocketAddress remote
            ? ClientNetwork.of(remote.getAddress())
            : "";
    ReadTurns turns = new ReadTurns(client);
    pipeline.addBefore(pipeline.context(FramingCheck.class).name(), null, turns);
    List<ReadTurns> all = List.of(turns);
    if (pipeline.get(SslClientHelloHandler.class) != null) {
      ReadTurns encrypted = new ReadTurns(client);
      pipeline.addFirst(encrypted);
      all = List.of(encrypted, turns);
    }
    pipeline.channel().config().setRecvByteBufAllocator(new ReadSize(all));
    pipeline.addFirst(new OneRead());
  }

  /**
   * Closes a connection at the second read of a turn. Netty reads all that is left when the client
   * has closed its side, which can be megabytes. The server would close the connection afterwards.
   */
  private static final class OneRead extends ChannelInboundHandlerAdapter {
    private boolean hasRead;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (hasRead) {
        ReferenceCountUtil.release(message);
        var _ = context.close();
      } else {
        hasRead = true;
        context.fireChannelRead(message);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      hasRead = false;
      context.fireChannelReadComplete();
    }
  }

  /** Size of the one read in each turn. */
  private static final class ReadSize extends DefaultMaxMessagesRecvByteBufAllocator {
    private final List<ReadTurns> handlers;

    ReadSize(List<ReadTurns> handlers) {
      this.handlers = handlers;
    }

    @Override
    public MaxMessageHandle newHandle() {
      return new MaxMessageHandle() {
        // Reads next to nothing while input waits. Reading cannot be suspended, because the server
        // uses that switch for its own flow control.
        @Override
        public int guess() {
          return handlers.stream().anyMatch(handler -> handler.waiting.isReadable())
              ? 1
              : READ_BYTES_MAX;
        }
      };
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!(message instanceof ByteBuf bytes)) {
      context.fireChannelRead(message);
      return;
    }
    boolean isScheduled = waiting.isReadable();
    waiting = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(context.alloc(), waiting, bytes);
    if (waiting.readableBytes() > WAITING_BYTES_MAX) {
      discard();
      var _ = context.pipeline().firstContext().close();
    } else if (!isScheduled) {
      input = new Input(context);
      TurnLine.serve(context.executor(), input);
    }
  }

  /**
   * Holds the event back while input waits. After a read without a result, the decoder of TLS asks
   * for more input, also if the server has paused reading.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (!waiting.isReadable()) {
      context.fireChannelReadComplete();
    }
  }

  private final class Input implements TurnLine.Connection {
    private final ChannelHandlerContext context;

    Input(ChannelHandlerContext context) {
      this.context = context;
    }

    @Override
    public String client() {
      return client;
    }

    @Override
    public boolean takeTurn() {
      long startNanos = System.nanoTime();
      while (waiting.isReadable() && context.channel().isActive()) {
        context.fireChannelRead(waiting.readRetainedSlice(nextSlice()));
        if (waiting.isReadable() && System.nanoTime() - startNanos >= TURN_NANOS) {
          return true;
        }
      }
      discard();
      return false;
    }

    @Override
    public boolean resume() {
      if (!waiting.isReadable()) {
        return false;
      }
      boolean hasInput = takeTurn();
      // HTTP/2 sends its answers at this event.
      if (!hasInput || !isUnframed) {
        context.fireChannelReadComplete();
      }
      return hasInput;
    }
  }

  /** Returns the size of the next slice, which completes at most one HTTP/2 frame. */
  private int nextSlice() {
    int start = waiting.readerIndex();
    int available = waiting.readableBytes();
    int size = 0;
    while (!isUnframed && prefaceBytes < PREFACE.readableBytes() && size < available) {
      isUnframed = waiting.getByte(start + size++) != PREFACE.getByte(prefaceBytes++);
    }
    if (isUnframed) {
      return Math.min(available, SLICE_BYTES);
    }
    while (lengthBytes < FRAME_LENGTH_BYTES && size < available) {
      frameBytesLeft = frameBytesLeft << Byte.SIZE | waiting.getUnsignedByte(start + size++);
      if (++lengthBytes == FRAME_LENGTH_BYTES) {
        frameBytesLeft += Http2CodecUtil.FRAME_HEADER_LENGTH - FRAME_LENGTH_BYTES;
      }
    }
    if (lengthBytes < FRAME_LENGTH_BYTES) {
      return size;
    }
    int rest = Math.min(frameBytesLeft, available - size);
    frameBytesLeft -= rest;
    if (frameBytesLeft == 0) {
      lengthBytes = 0;
    }
    return size + rest;
  }

  private void discard() {
    waiting.release();
    waiting = Unpooled.EMPTY_BUFFER;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    discard();
    if (input != null) {
      TurnLine.leave(input);
    }
  }
}
