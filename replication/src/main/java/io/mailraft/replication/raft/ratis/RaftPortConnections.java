package io.mailraft.replication.raft.ratis;

import io.mailraft.runtime.limit.UnauthenticatedConnections;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInitializer;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOutboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelPromise;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Connection;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Stream;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslServerSessionContext;

/**
 * Limit of unauthenticated connections to the Raft port ({@link UnauthenticatedConnections}).
 *
 * <p>gRPC has no limit of connections, and Ratis 3.3.1 does not configure its sockets. The limit is
 * added by the factory that creates the listening socket. Rejected calls use memory until their
 * caller ends them, so the number of calls of a connection is limited, too.
 *
 * <p>The copy of gRPC in Ratis enforces its own limit of calls only after the client has confirmed
 * it (CVE-2026-47244), so one connection could use up the heap.
 */
public final class RaftPortConnections implements AutoCloseable {
  private static final int UNAUTHENTICATED_MAX = 512;

  /** Includes replaced connections: the port accepts faster than the event loops can close. */
  private static final int IN_HEAP_MAX = 2 * UNAUTHENTICATED_MAX;

  /** Calls of all connections without authentication, above which each gets {@link #CALLS_MIN}. */
  private static final int UNAUTHENTICATED_CALLS_MAX = 2048;

  private static final int CALLS_MIN = 4;

  /** Maximum number of concurrent calls of a connection, and the addition for each Raft group. */
  private static final int CALLS_MAX = 64;

  private static final int CALLS_PER_GROUP_MAX = 8;

  /**
   * Minimum number of groups that the limit is for, because groups can be added while the port is
   * open. A leader has up to three calls for each group, so 66 groups fit.
   */
  private static final int GROUPS_MIN = 17;

  /** Half of the interval at which nodes send pings. */
  private static final int PING_SECONDS_MIN = 5;

  /** Silence after which the server checks a connection. The close of a peer can get lost. */
  private static final int SILENCE_SECONDS_MAX = 30;

  private final int callsMax;
  private final EventLoopGroup acceptor;
  private final EventLoopGroup workers;

  private final UnauthenticatedConnections unauthenticated =
      new UnauthenticatedConnections(UNAUTHENTICATED_MAX);

  /** All open connections: those of members, and a limited number of others. */
  private final Map<SocketAddress, Connection> open = new ConcurrentHashMap<>();

  /** Callers of the open connections over which a node has authenticated. */
  private final Set<SocketAddress> members = ConcurrentHashMap.newKeySet();

  /** Accepted connections that their event loop has not yet released. */
  private final AtomicInteger inHeap = new AtomicInteger();

  private final Map<EventLoop, UnauthenticatedTurns> turns = new ConcurrentHashMap<>();
  private final AtomicInteger unauthenticatedCalls = new AtomicInteger();
  private final AtomicLong sessionContexts = new AtomicLong();
  private volatile Optional<OpenSslServerSessionContext> sessions = Optional.empty();
  private volatile Optional<Channel> listener = Optional.empty();

  /**
   * @param key fingerprint of the caller's key; empty before its first call, and without an issued
   *     certificate
   */
  private record Connection(Runnable close, Optional<String> key) {}

  /**
   * Starts no threads until a port is opened.
   *
   * @param groups number of Raft groups, of which each has calls of its own
   */
  public RaftPortConnections(int groups) {
    callsMax = CALLS_MAX + CALLS_PER_GROUP_MAX * Math.max(groups, GROUPS_MIN);
    acceptor = Epoll.isAvailable() ? new EpollEventLoopGroup(1) : new NioEventLoopGroup(1);
    workers = Epoll.isAvailable() ? new EpollEventLoopGroup() : new NioEventLoopGroup();
  }

  /** Sets the listening socket of a server. */
  public NettyServerBuilder configure(NettyServerBuilder server) {
    return server
        // Otherwise gRPC closes the connections of nodes because of their keep-alive pings.
        .permitKeepAliveTime(PING_SECONDS_MIN, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true)
        .keepAliveTime(SILENCE_SECONDS_MAX, TimeUnit.SECONDS)
        .maxConcurrentCallsPerConnection(callsMax)
        .bossEventLoopGroup(acceptor)
        .workerEventLoopGroup(workers)
        .channelFactory(this::newServerChannel);
  }

  private ServerChannel newServerChannel() {
    ServerChannel channel =
        Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    channel
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext context) {
                listener = Optional.of(context.channel());
                context.fireChannelActive();
              }

              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                if (inHeap.get() - members.size() >= IN_HEAP_MAX) {
                  ((Channel) accepted).unsafe().closeForcibly();
                  return;
                }
                add((Channel) accepted);
                context.fireChannelRead(accepted);
              }
            });
    return channel;
  }

  /**
   * Limits the calls of a connection as soon as it has an HTTP/2 handler. gRPC only announces its
   * limit, and enforces it after the caller has confirmed the announcement. Closes a connection
   * without authentication whose caller does not read the answers.
   */
  private final class CallLimiter extends ChannelInboundHandlerAdapter {
    private final SocketAddress caller;
    private Optional<Http2Connection> http2 = Optional.empty();
    private boolean authenticated;

    /** Calls of this connection in {@link #unauthenticatedCalls}. */
    private int counted;

    CallLimiter(SocketAddress caller) {
      this.caller = caller;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      if (http2.isEmpty()) {
        http2 =
            Optional.ofNullable(context.pipeline().get(Http2ConnectionHandler.class))
                .map(Http2ConnectionHandler::connection);
        http2.ifPresent(this::watch);
      }
      if (!authenticated) {
        http2.ifPresent(this::limit);
      }
      context.fireChannelRead(bytes);
      Channel channel = context.channel();
      if (!authenticated && !channel.isWritable() && !members.contains(caller)) {
        closeAtOnce(channel);
      }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      inHeap.decrementAndGet();
    }

    private void watch(Http2Connection connection) {
      connection.addListener(
          new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream stream) {
              limit(connection);
            }

            @Override
            public void onStreamClosed(Http2Stream stream) {
              limit(connection);
            }
          });
    }

    private void limit(Http2Connection connection) {
      if (authenticated) {
        return;
      }
      authenticated = members.contains(caller);
      int calls = authenticated ? 0 : connection.numActiveStreams();
      int all = unauthenticatedCalls.addAndGet(calls - counted);
      counted = calls;
      connection
          .remote()
          .maxActiveStreams(
              authenticated || all < UNAUTHENTICATED_CALLS_MAX ? callsMax : CALLS_MIN);
    }
  }

  /**
   * Keeps gRPC from closing a connection without authentication gracefully. It does so also after a
   * reset, and its timer keeps the connection in the heap for 10 s.
   */
  private final class PromptClose extends ChannelOutboundHandlerAdapter {
    private final SocketAddress caller;

    PromptClose(SocketAddress caller) {
      this.caller = caller;
    }

    /** The first write can already fail. Before it, gRPC has not added its handlers. */
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      context
          .pipeline()
          .addLast(
              new ChannelOutboundHandlerAdapter() {
                @Override
                public void close(ChannelHandlerContext last, ChannelPromise closed) {
                  if (members.contains(caller)) {
                    var _ = last.close(closed);
                  } else {
                    last.channel().unsafe().close(closed);
                  }
                }
              })
          .remove(this);
      var _ = context.write(message, promise);
    }
  }

  /** Must run on the event loop. {@link Channel#close} would wait for the answer of the caller. */
  private static void closeAtOnce(Channel channel) {
    channel.unsafe().close(channel.unsafe().voidPromise());
  }

  private void add(Channel channel) {
    SocketAddress caller = channel.remoteAddress();
    if (caller == null) {
      return; // The caller has disconnected.
    }
    inHeap.incrementAndGet();
    channel
        .pipeline()
        .addFirst(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel registered) {
                ChannelHandler input =
                    turns
                        .computeIfAbsent(registered.eventLoop(), UnauthenticatedTurns::new)
                        .newHandler(() -> members.contains(caller));
                registered
                    .pipeline()
                    .addFirst(input, new CallLimiter(caller), new PromptClose(caller));
              }
            });
    Runnable close = () -> channel.eventLoop().execute(() -> closeAtOnce(channel));
    unauthenticated.add(caller, close);
    open.put(caller, new Connection(close, Optional.empty()));
    var _ =
        channel
            .closeFuture()
            .addListener(done -> {
              unauthenticated.onClosed(caller, close);
              open.computeIfPresent(
                  caller, (_, known) -> known.close().equals(close) ? null : known);
              members.remove(caller);
            });
  }

  /** Sets the TLS sessions of the port. */
  public void use(OpenSslServerSessionContext context) {
    sessions = Optional.of(context);
  }

  /** Notes the fingerprint of the key in the certificate of a caller. */
  public void onKey(SocketAddress caller, String key) {
    open.computeIfPresent(caller, (_, known) -> new Connection(known.close(), Optional.of(key)));
  }

  /** Closes the connections whose keys are not accepted any more, with their open calls. */
  public void closeUnless(Predicate<String> accepted) {
    forgetSessions();
    for (Connection connection : open.values()) {
      if (connection.key().filter(accepted.negate()).isPresent()) {
        connection.close().run();
      }
    }
  }

  /** Closes the connection of a caller. */
  public void close(SocketAddress caller) {
    forgetSessions();
    Optional.ofNullable(open.get(caller)).ifPresent(connection -> connection.close().run());
  }

  /** A resumed TLS session would have the previous certificate of its caller. */
  private void forgetSessions() {
    sessions.ifPresent(context ->
        context.setSessionIdContext(
            Long.toString(sessionContexts.incrementAndGet()).getBytes(StandardCharsets.US_ASCII)));
  }

  /** Keeps a connection open, because a node has authenticated over it. */
  public void onAuthenticated(SocketAddress caller) {
    open.computeIfPresent(
        caller,
        (_, known) -> {
          members.add(caller);
          return known;
        });
    unauthenticated.onAuthenticated(caller);
  }

  /**
   * Closes the port and all its connections, without blocking. Call this method before the shutdown
   * of the gRPC server, so that a caller that does not read cannot delay the shutdown.
   */
  public void disconnect() {
    listener.ifPresent(port -> {
      var _ = port.close().addListener(_ -> open.values().forEach(each -> each.close().run()));
    });
  }

  /** Like {@link #disconnect}, but returns when the address is free. */
  public void unbind() {
    disconnect();
    listener.ifPresent(port -> {
      var _ = port.closeFuture().awaitUninterruptibly();
    });
  }

  /** Stops the event loops. The gRPC server needs them to terminate, so shut it down first. */
  @Override
  public void close() {
    var _ = acceptor.shutdownGracefully();
    var _ = workers.shutdownGracefully();
  }
}
