package io.mailraft.delivery.proxy;

import io.mailraft.config.zone.SourceProxy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageEncoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolVersion;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import io.netty.handler.codec.socksx.v5.DefaultSocks5CommandRequest;
import io.netty.handler.codec.socksx.v5.DefaultSocks5InitialRequest;
import io.netty.handler.codec.socksx.v5.Socks5AddressType;
import io.netty.handler.codec.socksx.v5.Socks5AuthMethod;
import io.netty.handler.codec.socksx.v5.Socks5ClientEncoder;
import io.netty.handler.codec.socksx.v5.Socks5CommandResponse;
import io.netty.handler.codec.socksx.v5.Socks5CommandResponseDecoder;
import io.netty.handler.codec.socksx.v5.Socks5CommandStatus;
import io.netty.handler.codec.socksx.v5.Socks5CommandType;
import io.netty.handler.codec.socksx.v5.Socks5InitialResponse;
import io.netty.handler.codec.socksx.v5.Socks5InitialResponseDecoder;
import io.netty.handler.codec.socksx.v5.Socks5Message;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthRequest;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthResponse;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthResponseDecoder;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Start of a connection to a proxy. Runs on the event loop of the connection.
 *
 * <pre>
 *   SOCKS5:   TCP -> METHOD -> LOGIN, if the proxy asks for it -> CONNECT
 *   HAProxy:  TCP -> the header is written
 * </pre>
 *
 * <p>A check connects to no host. With SOCKS5 it ends before CONNECT. HAProxy never answers, so a
 * check observes that it keeps the connection OPEN for the header, and that it answers a CLOSE. For
 * a frozen process, the kernel does only the former.
 *
 * <p>Each step has a deadline, and an answer has at most 262 bytes (I13).
 *
 * <p>Netty's handler for SOCKS5 is not used, because it has one timeout for login and connection,
 * and reports their failures alike.
 */
final class ProxyHandshake extends ChannelDuplexHandler {
  /** Longest time for a step that depends only on the proxy. */
  static final Duration STEP_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration OPEN_TIME = Duration.ofMillis(250);
  private static final String ENCODER = "proxy-encoder";
  private static final String DECODER = "proxy-decoder";
  private static final String HANDSHAKE = "proxy-handshake";

  /**
   * Connection that the proxy is asked for.
   *
   * @param timeout longest time until the proxy has connected to the host
   */
  record Request(InetAddress source, InetSocketAddress host, Duration timeout) {}

  private enum Step {
    TCP,
    METHOD,
    LOGIN,
    CONNECT,
    OPEN,
    CLOSE
  }

  private final SourceProxy proxy;
  private final Channel channel;
  private final Optional<Socks5PasswordAuthRequest> login;
  private final Optional<Request> request;
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private Step step = Step.TCP;
  private @Nullable Future<?> timer;

  /**
   * @param channel registered, but not connected
   * @param request empty for a check
   */
  ProxyHandshake(
      SourceProxy proxy,
      Channel channel,
      Optional<Socks5PasswordAuthRequest> login,
      Optional<Request> request) {
    this.proxy = proxy;
    this.channel = channel;
    this.login = login;
    this.request = request;
  }

  /**
   * Connects to the proxy.
   *
   * @return completes before the first byte of the host is passed on. Fails with a {@link
   *     ProxyException} if the proxy has failed, with a {@link ConnectException} if it could not
   *     connect to the host, and with another exception if either can be the cause
   */
  CompletableFuture<Void> start(InetAddress address) {
    if (!channel.isOpen()) {
      return CompletableFuture.failedFuture(new ClosedChannelException());
    }
    boolean socks = proxy.protocol() == SourceProxy.Protocol.SOCKS5;
    channel
        .pipeline()
        .addFirst(HANDSHAKE, this)
        .addFirst(ENCODER, socks ? Socks5ClientEncoder.DEFAULT : HAProxyMessageEncoder.INSTANCE);
    enter(Step.TCP, STEP_TIMEOUT);
    channel
        .connect(new InetSocketAddress(address, proxy.server().port()))
        .addListener(done -> {
          if (!done.isSuccess()) {
            fail(text(done.cause()));
          } else if (socks) {
            offerMethods();
          } else {
            request.ifPresentOrElse(this::sendHeader, () -> enter(Step.OPEN, OPEN_TIME));
          }
        });
    return result;
  }

  private void sendHeader(Request wanted) {
    boolean ipv4 = wanted.source() instanceof Inet4Address;
    send(
        new HAProxyMessage(
            HAProxyProtocolVersion.V2,
            HAProxyCommand.PROXY,
            ipv4 ? HAProxyProxiedProtocol.TCP4 : HAProxyProxiedProtocol.TCP6,
            NetUtil.toAddressString(wanted.source()),
            NetUtil.toAddressString(wanted.host().getAddress()),
            0,
            wanted.host().getPort()));
    succeed();
  }

  private void offerMethods() {
    enter(Step.METHOD, STEP_TIMEOUT);
    channel.pipeline().addFirst(DECODER, new Socks5InitialResponseDecoder());
    send(
        new DefaultSocks5InitialRequest(
            login.isPresent()
                ? List.of(Socks5AuthMethod.NO_AUTH, Socks5AuthMethod.PASSWORD)
                : List.of(Socks5AuthMethod.NO_AUTH)));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (result.isDone()
        || !(message instanceof Socks5Message answer)
        || answer.decoderResult().isFailure()) {
      ReferenceCountUtil.release(message);
      fail("its answer does not follow the protocol");
    } else {
      switch (answer) {
        case Socks5InitialResponse method -> onMethod(method.authMethod());
        case Socks5PasswordAuthResponse status -> onLogin(status.status().isSuccess());
        case Socks5CommandResponse reply -> onConnectReply(reply.status());
        default -> throw new IllegalStateException("no decoder creates " + answer.getClass());
      }
    }
  }

  private void onMethod(Socks5AuthMethod method) {
    if (method.equals(Socks5AuthMethod.NO_AUTH)) {
      onLogin(true);
    } else if (method.equals(Socks5AuthMethod.PASSWORD) && login.isPresent()) {
      ask(Step.LOGIN, STEP_TIMEOUT, new Socks5PasswordAuthResponseDecoder(), login.get());
    } else {
      fail(login.isPresent() ? "it accepts no login with a password" : "it requires a login");
    }
  }

  private void onLogin(boolean accepted) {
    if (!accepted) {
      fail("it refuses the login");
    } else if (request.isEmpty()) {
      succeed();
    } else {
      // The address and not the name, so that the proxy connects to the host that was checked.
      InetAddress host = request.get().host().getAddress();
      ask(
          Step.CONNECT,
          request.get().timeout(),
          new Socks5CommandResponseDecoder(),
          new DefaultSocks5CommandRequest(
              Socks5CommandType.CONNECT,
              host instanceof Inet4Address ? Socks5AddressType.IPv4 : Socks5AddressType.IPv6,
              NetUtil.toAddressString(host),
              request.get().host().getPort()));
    }
  }

  private void onConnectReply(Socks5CommandStatus status) {
    if (status.isSuccess()) {
      succeed();
    } else if (status.equals(Socks5CommandStatus.FORBIDDEN)
        || status.equals(Socks5CommandStatus.COMMAND_UNSUPPORTED)
        || status.equals(Socks5CommandStatus.ADDRESS_UNSUPPORTED)) {
      end(new ForbiddenHostException(proxy + " answers " + status));
    } else {
      end(new ConnectException(proxy + " answers " + status));
    }
  }

  private void ask(Step next, Duration timeout, ChannelHandler decoder, Socks5Message question) {
    enter(next, timeout);
    channel.pipeline().replace(DECODER, DECODER, decoder);
    send(question);
  }

  private void send(Object message) {
    // A failed write is reported through exceptionCaught.
    var _ = channel.writeAndFlush(message, channel.voidPromise());
  }

  private void enter(Step next, Duration timeout) {
    step = next;
    cancelTimer();
    timer = channel.eventLoop().schedule(this::onTimer, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private void onTimer() {
    switch (step) {
      case OPEN -> {
        enter(Step.CLOSE, STEP_TIMEOUT);
        var _ = ((DuplexChannel) channel).shutdownOutput();
      }
      case CONNECT ->
          end(new ConnectTimeoutException("connection through " + proxy + " timed out"));
      case TCP, METHOD, LOGIN, CLOSE -> fail("no answer within " + STEP_TIMEOUT.toSeconds() + " s");
    }
  }

  /** Called only if this node closes the connection. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    cancelTimer();
    result.completeExceptionally(new ClosedChannelException());
    var _ = context.close(promise);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    onClosed("it has closed the connection");
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    onClosed(text(cause));
  }

  private void onClosed(String problem) {
    if (step == Step.CLOSE) {
      succeed();
    } else {
      fail(problem);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ProxyException failure) {
      end(failure);
    }
  }

  private static String text(Throwable cause) {
    // Netty wraps the system's exception to add the address.
    Throwable original = Objects.requireNonNullElse(cause.getCause(), cause);
    return Objects.toString(original.getMessage(), original.getClass().getSimpleName());
  }

  private void succeed() {
    if (result.isDone()) {
      return;
    }
    cancelTimer();
    if (request.isEmpty()) {
      result.complete(null);
      var _ = channel.close();
      return;
    }
    channel.pipeline().remove(ENCODER);
    channel.pipeline().remove(this);
    result.complete(null);
    // Last, because the decoder passes on what it has received of the greeting.
    if (channel.pipeline().get(DECODER) != null) {
      channel.pipeline().remove(DECODER);
    }
  }

  private void fail(String problem) {
    end(
        step == Step.CONNECT
            ? new IOException(proxy + ": " + problem)
            : new ProxyException(proxy, problem));
  }

  private void end(IOException cause) {
    if (!result.isDone()) {
      cancelTimer();
      result.completeExceptionally(cause);
      var _ = channel.close();
    }
  }
}
