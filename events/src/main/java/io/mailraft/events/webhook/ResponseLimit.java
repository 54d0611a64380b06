package io.mailraft.events.webhook;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.FixedRecvByteBufAllocator;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limit of all that an endpoint sends for one request (I13). Interim responses, empty lines and TLS
 * messages have no other limit, and keep an event loop of the HTTP listener busy. The handler is
 * below TLS. It also keeps each turn of the loop short, because those of many endpoints add up.
 */
final class ResponseLimit extends ChannelInboundHandlerAdapter {
  private static final int BYTES_MAX = 256 << 10;
  private static final int READ_BYTES = 2 << 10;

  /**
   * Netty reads all that is left when the endpoint has closed its side. This is enough for the
   * header fields and the text of a response, with the rest of their TLS record.
   */
  private static final int TURN_BYTES_MAX = 32 << 10;

  private final AtomicLong received = new AtomicLong();

  /** Used only by the event loop. */
  private int turnBytes;

  /** Called when a request gets its connection, or fails without one. */
  static void renew(@Nullable Channel channel) {
    ResponseLimit limit = channel == null ? null : channel.pipeline().get(ResponseLimit.class);
    if (limit != null) {
      limit.received.set(0);
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context
        .channel()
        .config()
        .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(1));
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    turnBytes = 0;
    context.fireChannelReadComplete();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    turnBytes += bytes.readableBytes();
    if (received.getAndAdd(bytes.readableBytes()) < BYTES_MAX && turnBytes <= TURN_BYTES_MAX) {
      context.fireChannelRead(bytes);
    } else {
      bytes.release();
      var _ = context.close();
    }
  }
}
