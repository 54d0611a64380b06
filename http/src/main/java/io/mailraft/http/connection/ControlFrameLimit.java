package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.ssl.ApplicationProtocolNegotiationHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limit of the HTTP/2 control frames that wait to be sent on a connection. The server answers
 * frames like PING without any request, so a client that reads nothing could fill the heap with the
 * answers. Above the limit, the connection is closed.
 */
final class ControlFrameLimit extends ChannelOutboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(ControlFrameLimit.class);

  /** Several frames for each of the {@link OpenResponseLimit#STREAMS_PER_CONNECTION} streams. */
  private static final int WAITING_MAX = 500;

  /** Further content waits in its stream, which frees it if the client resets the stream. */
  private static final WriteBufferWaterMark CONTENT_BYTES =
      new WriteBufferWaterMark(16 << 10, 32 << 10);

  private int waiting;

  /** Adds the limit to the pipeline of a new connection, where it sees frames before encryption. */
  static void addTo(ChannelPipeline pipeline) {
    pipeline.channel().config().setWriteBufferWaterMark(CONTENT_BYTES);
    var negotiation = pipeline.context(ApplicationProtocolNegotiationHandler.class);
    if (negotiation == null) {
      pipeline.addFirst(new ControlFrameLimit());
    } else {
      pipeline.addBefore(negotiation.name(), null, new ControlFrameLimit());
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (!(message instanceof ByteBuf bytes && (isControlFrame(bytes) || beginsHeaders(bytes)))) {
      var _ = context.write(message, promise);
      return;
    }
    waiting++;
    var _ = context.write(message, promise.unvoid().addListener(_ -> waiting--));
    if (waiting > WAITING_MAX && context.channel().isOpen()) {
      LOG.debug("HTTP/2 client does not read address={}", context.channel().remoteAddress());
      // Skips the handlers of HTTP/2 and TLS, which would wait until the client reads.
      var _ = context.pipeline().firstContext().close();
    }
  }

  /** Flow control does not apply to header fields, and they stay after a reset of their stream. */
  private static boolean beginsHeaders(ByteBuf bytes) {
    return bytes.readableBytes() == Http2CodecUtil.FRAME_HEADER_LENGTH
        && bytes.getByte(bytes.readerIndex() + 3) == Http2FrameTypes.HEADERS;
  }

  /** Netty writes each of these frames as one buffer. */
  static boolean isControlFrame(ByteBuf bytes) {
    int start = bytes.readerIndex();
    int payload = bytes.readableBytes() - Http2CodecUtil.FRAME_HEADER_LENGTH;
    if (payload < 0 || bytes.getUnsignedMedium(start) != payload) {
      return false;
    }
    return switch (bytes.getByte(start + 3)) {
      case Http2FrameTypes.PING,
          Http2FrameTypes.SETTINGS,
          Http2FrameTypes.RST_STREAM,
          Http2FrameTypes.WINDOW_UPDATE ->
          true;
      default -> false;
    };
  }
}
