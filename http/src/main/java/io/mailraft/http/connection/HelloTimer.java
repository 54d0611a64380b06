package io.mailraft.http.connection;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Armeria's timer for the first TLS message of a client. Armeria does not cancel it when the
 * connection closes, so it would keep all connections of the last seconds in the heap (I13).
 */
final class HelloTimer {
  private static final VarHandle TIMER = field();

  private HelloTimer() {}

  private static VarHandle field() {
    try {
      Class<?> handler = Class.forName("com.linecorp.armeria.server.HttpsConnectionAcceptHandler");
      return MethodHandles.privateLookupIn(handler, MethodHandles.lookup())
          .findVarHandle(handler, "timeoutFuture", ScheduledFuture.class);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Armeria has another timer for TLS", e);
    }
  }

  /** Ends the timer of a new connection when it closes. */
  static void cancelOnClose(ChannelPipeline pipeline) {
    SslClientHelloHandler<?> handler = pipeline.get(SslClientHelloHandler.class);
    if (handler != null && TIMER.get(handler) instanceof ScheduledFuture<?> timer) {
      pipeline.channel().closeFuture().addListener(_ -> timer.cancel(false));
    }
  }
}
