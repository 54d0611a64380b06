package io.mailraft.node.webhook;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limit of all that an endpoint sends for one request (I13). Interim responses, empty lines and TLS
 * messages have no other limit, and keep an event loop of the HTTP listener busy. The handler is
 * below TLS.
 */
final class ResponseLimit extends ChannelInboundHandlerAdapter {
  private static final int BYTES_MAX = 256 << 10;

  private final AtomicLong received = new AtomicLong();

  /** Called when a request gets its connection, or fails without one. */
  static void renew(@Nullable Channel channel) {
    ResponseLimit limit = channel == null ? null : channel.pipeline().get(ResponseLimit.class);
    if (limit != null) {
      limit.received.set(0);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (received.getAndAdd(bytes.readableBytes()) < BYTES_MAX) {
      context.fireChannelRead(bytes);
    } else {
      bytes.release();
      var _ = context.close();
    }
  }
}
