package io.mailraft.http.connection;

import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.util.ThreadFactories;
import com.linecorp.armeria.common.util.TransportType;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Thread that accepts the connections of one listener. That of Armeria waits two seconds for
 * further tasks after the listener has closed, which would delay each stop of a node.
 */
final class AcceptorThread extends MultiThreadIoEventLoopGroup {
  private static final int STOP_SECONDS_MAX = 15;

  AcceptorThread(String name) {
    super(
        1,
        ThreadFactories.newEventLoopThreadFactory(name, false),
        Flags.transportType() == TransportType.EPOLL
            ? EpollIoHandler.newFactory()
            : NioIoHandler.newFactory());
  }

  @Override
  public Future<?> shutdownGracefully() {
    return shutdownGracefully(0, STOP_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
