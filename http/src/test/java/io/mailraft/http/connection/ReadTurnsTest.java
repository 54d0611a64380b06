package io.mailraft.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests of the events that later handlers get if input has to wait. */
class ReadTurnsTest {

  /**
   * Netty's decoders read again after each read without a result, also if the server has paused.
   */
  @Test
  void i13_a_read_is_complete_only_after_all_of_its_input() {
    byte[] request =
        ("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 8000\r\n\r\n" + "x".repeat(8000))
            .getBytes(US_ASCII);
    List<Integer> bytesAtCompletion = new ArrayList<>();
    EmbeddedChannel channel = new EmbeddedChannel();
    FramingCheck.addTo(channel.pipeline());
    ReadTurns.addTo(channel.pipeline());
    channel
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              private int bytes;

              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                bytes += ((ByteBuf) message).readableBytes();
                ((ByteBuf) message).release();
                // Each slice costs more than a turn.
                long endNanos = System.nanoTime() + Duration.ofMillis(1).toNanos();
                while (System.nanoTime() - endNanos < 0) {
                  Thread.onSpinWait();
                }
              }

              @Override
              public void channelReadComplete(ChannelHandlerContext context) {
                bytesAtCompletion.add(bytes);
              }
            });

    channel.writeInbound(Unpooled.wrappedBuffer(request));
    while (channel.hasPendingTasks()) {
      channel.runPendingTasks();
    }

    assertThat(bytesAtCompletion).containsExactly(request.length);
    channel.finishAndReleaseAll();
  }
}
