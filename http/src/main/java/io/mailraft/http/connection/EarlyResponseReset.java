package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * Sets the code NO_ERROR in the reset that follows a complete HTTP/2 response to an incomplete
 * request (RFC 9113 8.1). Armeria sends CANCEL, so clients could discard a refusal like 401. Used
 * only by the event loop.
 */
final class EarlyResponseReset extends ChannelOutboundHandlerAdapter {
  /** Offsets in a frame, in bytes (RFC 9113 4.1 and 6.4). */
  private static final int TYPE = 3;

  private static final int STREAM = 5;
  private static final int CODE = Http2CodecUtil.FRAME_HEADER_LENGTH;

  /** Adds the handler to the pipeline of a new connection, after its {@link ControlFrameLimit}. */
  static void addTo(ChannelPipeline pipeline) {
    pipeline.addAfter(
        pipeline.context(ControlFrameLimit.class).name(), null, new EarlyResponseReset());
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf frame && isCancel(frame) && followsResponse(context, frame)) {
      frame.setInt(frame.readerIndex() + CODE, (int) Http2Error.NO_ERROR.code());
    }
    var _ = context.write(message, promise);
  }

  private static boolean isCancel(ByteBuf frame) {
    int start = frame.readerIndex();
    return frame.readableBytes() == CODE + Integer.BYTES
        && frame.getByte(start + TYPE) == Http2FrameTypes.RST_STREAM
        && frame.getInt(start + CODE) == Http2Error.CANCEL.code();
  }

  private static boolean followsResponse(ChannelHandlerContext context, ByteBuf frame) {
    Http2ConnectionHandler http2 = context.pipeline().get(Http2ConnectionHandler.class);
    if (http2 == null) {
      return false;
    }
    Http2Stream stream = http2.connection().stream(frame.getInt(frame.readerIndex() + STREAM));
    return stream != null
        && stream.isResetSent()
        && stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL;
  }
}
