package io.mailraft.events.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ResponseLimitTest {
  private static final int SENT_BYTES = 48 << 10;

  @Test
  void i13_an_endpoint_that_floods_gets_short_turns_of_the_event_loop() throws Exception {
    assertThat(largestTurn(false)).isBetween(1, 2 << 10);
  }

  @Test
  void i13_an_endpoint_that_floods_and_closes_gets_no_long_turn() throws Exception {
    assertThat(largestTurn(true)).isBetween(1, 32 << 10);
  }

  /** Returns the most bytes that pass the limit in one turn. */
  private static int largestTurn(boolean closes) throws Exception {
    boolean epoll = Epoll.isAvailable();
    EventLoopGroup loop =
        new MultiThreadIoEventLoopGroup(
            1, epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    Turns turns = new Turns();
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Channel channel =
          new Bootstrap()
              .group(loop)
              .channel(epoll ? EpollSocketChannel.class : NioSocketChannel.class)
              .option(ChannelOption.AUTO_READ, false)
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel created) {
                      created.pipeline().addLast(new ResponseLimit(), turns);
                    }
                  })
              .connect(server.getLocalSocketAddress())
              .sync()
              .channel();
      try (Socket endpoint = server.accept()) {
        endpoint.getOutputStream().write(new byte[SENT_BYTES]);
        if (closes) {
          endpoint.shutdownOutput();
        } else {
          channel.config().setAutoRead(true);
        }
        if (!epoll) {
          channel.config().setAutoRead(true);
        }
        return turns.result.get(1, TimeUnit.MINUTES);
      }
    } finally {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }

  private static final class Turns extends ChannelInboundHandlerAdapter {
    private final CompletableFuture<Integer> result = new CompletableFuture<>();
    private int total;
    private int current;
    private int largest;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      total += bytes.readableBytes();
      current += bytes.readableBytes();
      bytes.release();
      largest = Math.max(largest, current);
      if (total == SENT_BYTES) {
        result.complete(largest);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      current = 0;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      result.complete(largest);
    }
  }
}
