package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies and joins the pieces of request bodies before the server queues them (I13). Flow control
 * counts only their bytes. But a piece of one byte needs objects of its own, and keeps the whole
 * buffer in memory in which it arrived. Also applies the {@link HeadLimits}. Used only by the event
 * loop of the connection.
 */
final class BodyPieces extends ChannelInboundHandlerAdapter {
  /** Smaller pieces are joined while the service has not read the previous one. */
  private static final int PIECE_BYTES = 4 << 10;

  /** Without TLS, the server chooses the protocol after this many bytes. */
  private static final int DETECTION_BYTES = 4;

  /** Adds the handler to the pipeline of a new connection, after its {@link FramingCheck}. */
  static void addTo(ChannelPipeline pipeline) {
    pipeline.addAfter(pipeline.context(FramingCheck.class).name(), null, new BodyPieces());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    boolean installed = install(context.pipeline());
    if (!installed && message instanceof ByteBuf bytes && bytes.readableBytes() > DETECTION_BYTES) {
      context.fireChannelRead(bytes.readRetainedSlice(DETECTION_BYTES));
      installed = install(context.pipeline());
    }
    context.fireChannelRead(message);
    if (installed && !context.isRemoved()) {
      context.pipeline().remove(this);
    }
  }

  /** Returns false if the server has not chosen the protocol yet. */
  private static boolean install(ChannelPipeline pipeline) {
    Http2ConnectionHandler http2 = pipeline.get(Http2ConnectionHandler.class);
    if (http2 != null) {
      http2.decoder().frameListener(new Http2Bodies(http2));
      http2.decoder().frameListener(new HeaderTableLimit(http2));
      return true;
    }
    for (var entry : pipeline) {
      // The class is not public.
      if (entry.getValue().getClass().getSimpleName().equals("Http1RequestDecoder")) {
        pipeline.addBefore(entry.getKey(), null, new Http1Bodies());
        return true;
      }
    }
    return false;
  }

  /** Body of one request. It holds bytes only while a piece is unread, whose release sends them. */
  private static final class Body {
    private final ChannelHandlerContext context;
    private final Consumer<ByteBuf> server;
    private @Nullable ByteBuf held;
    private int unread;

    /**
     * @param server receives the pieces, and releases them
     */
    Body(ChannelHandlerContext context, Consumer<ByteBuf> server) {
      this.context = context;
      this.server = server;
    }

    void add(ByteBuf data) {
      if (!data.isReadable()) {
        return;
      }
      if (held == null) {
        held = context.alloc().buffer(data.readableBytes());
      }
      held.writeBytes(data, data.readerIndex(), data.readableBytes());
      if (unread == 0 || held.readableBytes() >= PIECE_BYTES) {
        send();
      }
    }

    void send() {
      ByteBuf piece = held;
      if (piece == null) {
        return;
      }
      held = null;
      unread++;
      server.accept(
          new CompositeByteBuf(context.alloc(), piece.isDirect(), 1, piece) {
            @Override
            protected void deallocate() {
              super.deallocate();
              context.executor().execute(Body.this::onRead);
            }
          });
    }

    private void onRead() {
      if (--unread == 0) {
        send();
      }
    }
  }

  private static final class Http1Bodies extends ChannelInboundHandlerAdapter {
    private @Nullable Body body;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpRequest request) {
        HeadLimits.apply(request);
      }
      if (message instanceof HttpRequest || !(message instanceof HttpContent content)) {
        context.fireChannelRead(message);
        return;
      }
      Body current = body == null ? new Body(context, piece -> forward(context, piece)) : body;
      body = current;
      try {
        current.add(content.content());
        if (content instanceof LastHttpContent || content.decoderResult().isFailure()) {
          current.send();
          body = null;
          context.fireChannelRead(
              content.content().isReadable()
                  ? content.replace(Unpooled.EMPTY_BUFFER)
                  : content.retain());
        }
      } finally {
        content.release();
      }
    }

    private static void forward(ChannelHandlerContext context, ByteBuf piece) {
      if (context.channel().isActive()) {
        context.fireChannelRead(new DefaultHttpContent(piece));
      } else {
        piece.release();
      }
    }
  }

  private static final class Http2Bodies extends Http2FrameListenerDecorator {
    private final Http2ConnectionHandler handler;
    private final Http2Connection.PropertyKey key;

    Http2Bodies(Http2ConnectionHandler handler) {
      super(handler.decoder().frameListener());
      this.handler = handler;
      this.key = handler.connection().newKey();
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
        throws Http2Exception {
      Http2Stream stream = handler.connection().stream(id);
      Body body = stream.getProperty(key);
      if (body == null) {
        body = new Body(context, piece -> forward(context, stream, piece));
        stream.setProperty(key, body);
      }
      body.add(data);
      if (last) {
        body.send();
        if (stream.state() != Http2Stream.State.CLOSED) {
          listener.onDataRead(context, id, Unpooled.EMPTY_BUFFER, 0, true);
        }
      }
      return padding;
    }

    private void forward(ChannelHandlerContext context, Http2Stream stream, ByteBuf piece) {
      try {
        // Netty has returned the window of a closed stream.
        if (stream.state() != Http2Stream.State.CLOSED) {
          int consumed = listener.onDataRead(context, stream.id(), piece, 0, false);
          if (handler.decoder().flowController().consumeBytes(stream, consumed)) {
            context.channel().flush();
          }
        }
      } catch (Http2Exception e) {
        handler.onError(context, false, e);
      } finally {
        piece.release();
      }
    }

    /** Netty calls this variant also for frames without a priority. */
    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int id,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean last)
        throws Http2Exception {
      Body beforeTrailers = handler.connection().stream(id).getProperty(key);
      if (beforeTrailers != null) {
        beforeTrailers.send();
      }
      HeadLimits.apply(headers);
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
    }
  }
}
