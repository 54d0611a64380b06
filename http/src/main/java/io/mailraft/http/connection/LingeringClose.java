package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Delays the close after the last HTTP/1 response while the client still sends its body, because a
 * reset could destroy the response (RFC 9112 9.6). Replaces the delay of Armeria, which {@code
 * ArmeriaFlags} switches off. Used only by the event loop.
 */
public final class LingeringClose extends ChannelDuplexHandler {
  private static final long DELAY_SECONDS = 3;

  private final FramingCheck framing;

  /** The server writes an empty buffer before an orderly close. */
  private boolean isOrderly;

  private boolean isLingering;

  private LingeringClose(FramingCheck framing) {
    this.framing = framing;
  }

  /** Adds the handler to the pipeline of a new connection, after its {@link FramingCheck}. */
  public static void addTo(ChannelPipeline pipeline) {
    pipeline.addAfter(
        pipeline.context(FramingCheck.class).name(),
        null,
        new LingeringClose(pipeline.get(FramingCheck.class)));
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    isOrderly = message instanceof ByteBuf bytes && !bytes.isReadable();
    var _ = context.write(message, promise);
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (isLingering || !isOrderly || !framing.isInBody()) {
      var _ = context.close(promise);
      return;
    }
    isLingering = true;
    var timer =
        context
            .executor()
            .schedule(
                () -> {
                  var _ = context.close();
                },
                DELAY_SECONDS,
                TimeUnit.SECONDS);
    context
        .channel()
        .closeFuture()
        .addListener(_ -> {
          timer.cancel(false);
          promise.trySuccess();
        });
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (isLingering) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }
}
