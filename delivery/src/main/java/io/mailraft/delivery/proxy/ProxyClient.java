package io.mailraft.delivery.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.zone.SourceProxy;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.dns.DnsAddresses;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.runtime.task.Failures;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.socksx.v5.DefaultSocks5PasswordAuthRequest;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthRequest;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Type;

/**
 * Client of one proxy: opens connections through it, and knows whether it works. Thread-safe.
 *
 * <p>Only a check decides that the proxy has failed or works again. A check connects to no host, so
 * no receiver can make a proxy count as failed. Checks run if a connection fails or is silent,
 * every 30 seconds, and every two seconds while the proxy has failed.
 */
public final class ProxyClient {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyClient.class);
  private static final Duration RECHECK = Duration.ofSeconds(2);

  /** Without these checks, a node that gets no mail for a proxy would not notice its failure. */
  private static final Duration PERIOD = Duration.ofSeconds(30);

  /** Time after a check in which silent connections cause no further one. */
  private static final Duration CHECK_VALID = Duration.ofSeconds(3);

  private static final int ADDRESSES_MAX = 4;
  private static final int PASSWORD_BYTES_MAX = 255;

  /**
   * Resources that the clients of all proxies share.
   *
   * @param onChange called without locks when a proxy has failed or works again
   */
  record Context(DnsResolver dns, SecretReader secrets, EventLoopGroup loops, Runnable onChange) {}

  /** Addresses of the proxy, the one that worked last first, and the login. */
  private record Access(List<InetAddress> addresses, Optional<Socks5PasswordAuthRequest> login) {}

  private final SourceProxy proxy;
  private final Context context;
  private volatile Optional<ProxyException> failure = Optional.empty();
  private volatile Optional<InetAddress> workingAddress = Optional.empty();
  private volatile long checkedNanos = System.nanoTime() - CHECK_VALID.toNanos();
  private volatile boolean retired;

  @GuardedBy("this")
  private Optional<CompletableFuture<Optional<ProxyException>>> runningCheck = Optional.empty();

  ProxyClient(SourceProxy proxy, Context context) {
    this.proxy = proxy;
    this.context = context;
  }

  /** Returns why the proxy does not work; empty if no check has failed since it last worked. */
  Optional<ProxyException> failure() {
    return failure;
  }

  /** Ends the periodic checks, because no source uses the proxy any more. */
  void retire() {
    retired = true;
  }

  /** Checks the proxy periodically, until {@link #retire} is called. */
  void watch() {
    if (!retired && !context.loops().isShuttingDown()) {
      var _ =
          context
              .loops()
              .schedule(
                  () -> {
                    watch();
                    if (failure.isEmpty()) {
                      recheck();
                    }
                  },
                  PERIOD.toMillis(),
                  TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Connects to a host. Called on the event loop of the bootstrap. If the proxy fails while the
   * connection is silent, the pipeline gets a {@link ProxyException} as a user event.
   *
   * @param source address from which the proxy connects; of the same family as the host
   * @param timeout longest time until the proxy has connected to the host
   * @return fails with a {@link ProxyException} if the cause is the proxy
   */
  public ChannelFuture connect(
      Bootstrap bootstrap, InetAddress source, InetSocketAddress host, Duration timeout) {
    // The handshake has its own deadlines.
    ChannelFuture registered = bootstrap.option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0).register();
    if (registered.cause() != null) {
      return registered;
    }
    Channel channel = registered.channel();
    ChannelPromise connected = channel.newPromise();
    Optional<ProxyHandshake.Request> request =
        Optional.of(new ProxyHandshake.Request(source, host, timeout));
    channel.pipeline().addFirst(new SilenceHandler(this));
    var _ =
        access()
            .thenComposeAsync(
                access ->
                    new ProxyHandshake(proxy, channel, access.login(), request)
                        .start(access.addresses().getFirst()),
                channel.eventLoop())
            .whenComplete((none, thrown) -> {
              if (thrown == null) {
                connected.setSuccess();
              } else {
                onConnectFailed(connected, Failures.unwrap(thrown));
              }
            });
    return connected;
  }

  private void onConnectFailed(ChannelPromise connected, Throwable cause) {
    var _ = connected.channel().close();
    if (cause instanceof ConnectException) {
      connected.setFailure(cause);
    } else {
      var _ =
          check()
              .thenAccept(found -> connected.setFailure(found.isPresent() ? found.get() : cause));
    }
  }

  /** Does the same as {@link #check}, unless a check has just ended. */
  CompletableFuture<Optional<ProxyException>> checkIfDue() {
    return System.nanoTime() - checkedNanos < CHECK_VALID.toNanos()
        ? CompletableFuture.completedFuture(failure)
        : check();
  }

  /** Returns why the proxy does not work; empty if it works. Never completes exceptionally. */
  public CompletableFuture<Optional<ProxyException>> check() {
    Optional<ProxyException> known = failure;
    return known.isPresent() ? CompletableFuture.completedFuture(known) : startCheck();
  }

  private CompletableFuture<Optional<ProxyException>> startCheck() {
    CompletableFuture<Optional<ProxyException>> check = new CompletableFuture<>();
    synchronized (this) {
      if (runningCheck.isPresent()) {
        return runningCheck.get();
      }
      runningCheck = Optional.of(check);
    }
    EventLoop loop = context.loops().next();
    var _ =
        access()
            .thenComposeAsync(access -> checkAddress(loop, access, 0), loop)
            .whenComplete((none, thrown) ->
                onChecked(check, Optional.ofNullable(thrown).map(this::toFailure)));
    return check;
  }

  /** Checks the addresses from an index on, until one works. */
  private CompletableFuture<Void> checkAddress(EventLoop loop, Access access, int index) {
    ChannelFuture registered =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .handler(new ChannelInboundHandlerAdapter())
            .register();
    if (registered.cause() != null) {
      return CompletableFuture.failedFuture(
          new ProxyException(proxy, "this node cannot open more sockets"));
    }
    InetAddress address = access.addresses().get(index);
    return new ProxyHandshake(proxy, registered.channel(), access.login(), Optional.empty())
        .start(address)
        .thenRun(() -> workingAddress = Optional.of(address))
        .exceptionallyCompose(thrown ->
            index + 1 < access.addresses().size()
                ? checkAddress(loop, access, index + 1)
                : CompletableFuture.failedFuture(thrown));
  }

  private void onChecked(
      CompletableFuture<Optional<ProxyException>> check, Optional<ProxyException> found) {
    boolean changed;
    synchronized (this) {
      changed = failure.isPresent() != found.isPresent();
      failure = found;
      checkedNanos = System.nanoTime();
      runningCheck = Optional.empty();
    }
    try {
      if (found.isPresent() && !context.loops().isShuttingDown()) {
        var _ = context.loops().schedule(this::recheck, RECHECK.toMillis(), TimeUnit.MILLISECONDS);
      }
      if (changed) {
        found.ifPresentOrElse(
            cause ->
                LOG.warn(
                    "proxy has failed, its sources are not used error=\"{}\"", cause.getMessage()),
            () -> LOG.info("proxy works again proxy=\"{}\"", proxy));
        context.onChange().run();
      }
    } catch (RuntimeException e) {
      LOG.error("cannot apply the result of a check proxy=\"{}\"", proxy, e);
    }
    // Last, so that the deliveries of failed connections do not get the same source again.
    check.complete(found);
  }

  private void recheck() {
    if (!retired) {
      var _ = startCheck();
    }
  }

  private ProxyException toFailure(Throwable thrown) {
    if (Failures.unwrap(thrown) instanceof ProxyException known) {
      return known;
    }
    if (!context.loops().isShuttingDown()) {
      LOG.error("check failed with an internal error proxy=\"{}\"", proxy, thrown);
    }
    return new ProxyException(proxy, "internal error of this node");
  }

  private CompletableFuture<Access> access() {
    return addresses()
        .thenCombine(
            proxy
                .login()
                .map(this::login)
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())),
            Access::new);
  }

  private CompletableFuture<List<InetAddress>> addresses() {
    String host = proxy.server().host();
    Optional<InetAddress> literal = HostNames.literal(host);
    if (literal.isPresent()) {
      return CompletableFuture.completedFuture(List.of(literal.get()));
    }
    return context
        .dns()
        .lookupWithHostsFile(host, Type.A)
        .thenCombine(context.dns().lookupWithHostsFile(host, Type.AAAA), this::order);
  }

  private List<InetAddress> order(DnsResolver.Answer four, DnsResolver.Answer six) {
    Optional<InetAddress> working = workingAddress;
    List<InetAddress> addresses =
        Stream.concat(DnsAddresses.in(four).stream(), DnsAddresses.in(six).stream())
            .sorted(Comparator.comparing(address -> working.filter(address::equals).isEmpty()))
            .limit(ADDRESSES_MAX)
            .toList();
    if (addresses.isEmpty()) {
      throw failed(
          four instanceof DnsResolver.Answer.Failed || six instanceof DnsResolver.Answer.Failed
              ? "the DNS lookup of its name has failed"
              : "its name has no address");
    }
    return addresses;
  }

  private CompletableFuture<Optional<Socks5PasswordAuthRequest>> login(ZoneSecurity.Login login) {
    return context
        .secrets()
        .read(login.secret())
        .copy()
        .orTimeout(ProxyHandshake.STEP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .handle((secret, thrown) -> {
          if (thrown != null) {
            throw failed(
                "secret " + login.secret() + " cannot be read: " + Failures.unwrap(thrown));
          }
          String password =
              octets(secret.orElseThrow(() -> failed("secret " + login.secret() + " is missing")));
          if (password.length() > PASSWORD_BYTES_MAX) {
            throw failed(
                "secret " + login.secret() + " has more than " + PASSWORD_BYTES_MAX + " bytes");
          }
          return Optional.of(new DefaultSocks5PasswordAuthRequest(octets(login.user()), password));
        });
  }

  /** Returns one character for each byte in UTF-8, because Netty writes a character as one byte. */
  private static String octets(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private CompletionException failed(String problem) {
    return new CompletionException(new ProxyException(proxy, problem));
  }

  @Override
  public String toString() {
    return proxy.toString();
  }
}
