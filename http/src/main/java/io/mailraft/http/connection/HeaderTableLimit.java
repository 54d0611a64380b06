package io.mailraft.http.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;

/**
 * Limit of the table in which the server remembers the header fields of its responses (RFC 7541
 * 4.2, I13). A client can allow a table of any size, but the server need not use it. Used only by
 * the event loop of the connection.
 */
final class HeaderTableLimit extends Http2FrameListenerDecorator {
  /** Clients set the size once. The server confirms each change in its next response. */
  private static final int CHANGES_MAX = 16;

  private final Http2ConnectionHandler handler;
  private int changes;

  HeaderTableLimit(Http2ConnectionHandler handler) {
    super(handler.decoder().frameListener());
    this.handler = handler;
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
      throws Http2Exception {
    Long bytes = settings.headerTableSize();
    if (bytes != null) {
      if (++changes > CHANGES_MAX) {
        Disconnect.soon(context.channel());
        throw Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM, "too many changes of the header table");
      }
      handler
          .encoder()
          .configuration()
          .headersConfiguration()
          .maxHeaderTableSize(Math.min(bytes, Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE));
    }
    super.onSettingsRead(context, settings);
  }
}
