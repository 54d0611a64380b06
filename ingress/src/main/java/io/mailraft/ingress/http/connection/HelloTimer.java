package io.mailraft.ingress.http.connection;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.SniHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Netty's timer for the first TLS message of a client. Netty does not cancel it when the connection
 * closes, so it would keep all connections of the last seconds in the heap (I13).
 */
final class HelloTimer {
  private static final VarHandle TIMER = field();

  private HelloTimer() {}

  private static VarHandle field() {
    try {
      return MethodHandles.privateLookupIn(AbstractSniHandler.class, MethodHandles.lookup())
          .findVarHandle(AbstractSniHandler.class, "timeoutFuture", ScheduledFuture.class);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Netty has another timer for TLS", e);
    }
  }

  /** Ends the timer of a new connection when it closes. */
  static void cancelOnClose(ChannelPipeline pipeline) {
    SniHandler handler = pipeline.get(SniHandler.class);
    if (handler != null && TIMER.get(handler) instanceof ScheduledFuture<?> timer) {
      pipeline.channel().closeFuture().addListener(_ -> timer.cancel(false));
    }
  }
}
