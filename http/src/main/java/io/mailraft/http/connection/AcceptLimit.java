package io.mailraft.http.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.util.AttributeKey;

/**
 * Limit of the connections that a listener has accepted, but that their event loops have not seen
 * (I13). No other limit counts them yet, and they could use up the file descriptors of the node.
 * Further clients wait in the backlog of the kernel. Used only by the thread that accepts.
 */
final class AcceptLimit extends ChannelInboundHandlerAdapter {
  /** Netty can accept 16 more before it stops. */
  private static final int WAITING_MAX = 64;

  private static final AttributeKey<Boolean> ADDED =
      AttributeKey.valueOf(AcceptLimit.class, "added");

  private int waiting;

  private AcceptLimit() {}

  /** Adds the limit to the listener of a new connection. Armeria offers no earlier access to it. */
  static void addToListenerOf(ChannelPipeline connection) {
    Channel listener = connection.channel().parent();
    if (listener.attr(ADDED).setIfAbsent(true) == null) {
      listener.pipeline().addFirst(new AcceptLimit());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    context.fireChannelRead(message);
    Channel connection = (Channel) message;
    if (connection.isOpen()) {
      count(context, 1);
      // Runs after the task that admits or closes the connection.
      connection.eventLoop().execute(() -> context.executor().execute(() -> count(context, -1)));
    }
  }

  private void count(ChannelHandlerContext context, int change) {
    waiting += change;
    context.channel().config().setAutoRead(waiting < WAITING_MAX);
  }
}
