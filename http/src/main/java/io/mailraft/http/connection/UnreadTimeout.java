package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection whose client takes nothing of the responses that wait for it, from one check
 * to the next. Used only by the event loop of the connection.
 */
final class UnreadTimeout extends ChannelOutboundHandlerAdapter {
  static final Duration INTERVAL = Duration.ofMinutes(1);

  private int unsent;

  /** Whether responses waited at the last check, and nothing of them has been sent since. */
  private boolean stalled;

  private UnreadTimeout() {}

  /** Adds the timeout to the pipeline of a new connection, after its {@link ControlFrameLimit}. */
  static void addTo(ChannelPipeline pipeline, Duration interval) {
    UnreadTimeout timeout = new UnreadTimeout();
    pipeline.addAfter(pipeline.context(ControlFrameLimit.class).name(), null, timeout);
    long nanos = interval.toNanos();
    var checks =
        pipeline
            .channel()
            .eventLoop()
            .scheduleWithFixedDelay(
                () -> timeout.check(pipeline), nanos, nanos, TimeUnit.NANOSECONDS);
    pipeline.channel().closeFuture().addListener(_ -> checks.cancel(false));
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    boolean isContent =
        message instanceof ByteBuf bytes
            && bytes.isReadable()
            && !ControlFrameLimit.isControlFrame(bytes);
    unsent++;
    var _ =
        context.write(
            message,
            promise
                .unvoid()
                .addListener(_ -> {
                  unsent--;
                  stalled = stalled && !isContent;
                }));
  }

  private void check(ChannelPipeline pipeline) {
    boolean waits = unsent > 0 || waitsForWindow(pipeline);
    if (waits && stalled) {
      Disconnect.soon(pipeline.channel());
    }
    stalled = waits;
  }

  private static boolean waitsForWindow(ChannelPipeline pipeline) {
    Http2ConnectionHandler http2 = pipeline.get(Http2ConnectionHandler.class);
    try {
      return http2 != null
          && http2
                  .connection()
                  .forEachActiveStream(
                      stream -> !http2.encoder().flowController().hasFlowControlled(stream))
              != null;
    } catch (Http2Exception e) {
      throw new IllegalStateException("the visitor throws nothing", e);
    }
  }
}
