package io.mailraft.delivery.proxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;

/**
 * Handler that checks the proxy while a connection receives nothing. Otherwise a hung proxy would
 * look like a slow host, for which a node waits for minutes.
 */
final class SilenceHandler extends IdleStateHandler {
  private static final int SILENCE_SECONDS = 2;

  private final ProxyClient client;

  SilenceHandler(ProxyClient client) {
    super(SILENCE_SECONDS, 0, 0);
    this.client = client;
  }

  @Override
  protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
    var _ =
        client
            .checkIfDue()
            .thenAccept(failure -> failure.ifPresent(context.pipeline()::fireUserEventTriggered));
  }
}
