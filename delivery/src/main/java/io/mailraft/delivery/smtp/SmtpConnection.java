package io.mailraft.delivery.smtp;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.proxy.ProxyClient;
import io.mailraft.delivery.proxy.ProxyException;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.route.HostAddressResolver;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.tls.CertificateProblem;
import io.mailraft.delivery.tls.TlsPolicy;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.smtp.SmtpRequest;
import io.netty.handler.codec.smtp.SmtpRequests;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to a host: its socket, its deadline and its {@link ConnectionPhase}. Runs on its
 * event loop.
 *
 * <p>There is one deadline for a complete reply, so a host that sends single bytes does not extend
 * it. To save work on fast connections, the timer is rescheduled only if the new deadline is
 * earlier, or when the timer fires before the deadline.
 */
public final class SmtpConnection extends ChannelInboundHandlerAdapter implements HostConnection {
  /** Estimate for a connection and its claims. */
  public static final long HEAP_BYTES = 16 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(SmtpConnection.class);
  private static final Duration QUIT_TIMEOUT = Duration.ofSeconds(5);

  private final Channel channel;
  private final ReplyDecoder decoder;
  private final InetSocketAddress remote;
  private final String hostName;
  private final String localAddress;
  private final String source;
  private final List<String> sourceNames;
  private final String host;
  private final AttemptTimer attemptTimer;
  private final ReceiverSettings settings;
  private final TlsPolicy tlsPolicy;
  private final Optional<ProxyClient> proxy;
  private final Source origin;
  private final ConnectionContext shared;
  private ConnectionPhase phase;
  private EhloCapabilities capabilities = EhloCapabilities.NONE;
  private boolean encrypted;
  private boolean certificateRefused;
  private Optional<SmtpReply> tlsFailure = Optional.empty();
  private boolean over;
  private boolean checksProxy;
  private int messages;
  private long replies;
  private boolean alternative;
  private boolean otherFamily;
  private long readySinceNanos = System.nanoTime();
  private volatile long awaitsSinceNanos;
  private long deadlineNanos;
  private long timerNanos;
  private io.netty.util.concurrent.@Nullable Future<?> timer;

  /**
   * Host at the other end, with the settings and the TLS policy that apply to it, and the proxy
   * before it.
   */
  record Peer(
      InetSocketAddress address,
      String name,
      ReceiverSettings settings,
      TlsPolicy tlsPolicy,
      Optional<ProxyClient> proxy) {}

  SmtpConnection(
      Channel channel,
      ReplyDecoder decoder,
      Source origin,
      Peer peer,
      AttemptTimer attemptTimer,
      ConnectionContext shared) {
    this.shared = shared;
    this.origin = origin;
    this.tlsPolicy = peer.tlsPolicy();
    this.channel = channel;
    this.decoder = decoder;
    this.remote = peer.address();
    this.hostName = peer.name();
    this.settings = peer.settings();
    this.proxy = peer.proxy();
    InetAddress local =
        proxy.isPresent()
            ? origin.address().orElseThrow()
            : ((InetSocketAddress) channel.localAddress()).getAddress();
    this.localAddress = local.getHostAddress();
    this.source = origin.recordedAs(localAddress);
    this.sourceNames = origin.names(local);
    this.host = hostName + " [" + HostAddressResolver.text(remote.getAddress()) + "]";
    this.attemptTimer = attemptTimer;
    attemptTimer.onPolicy(tlsPolicy.reason());
    this.phase = new CloseHandler();
  }

  /** Returns the category and action of a refusal of this host. */
  Classification classify(SmtpReply reply) {
    return shared.classifier().classify(hostName, reply);
  }

  /** Returns the names by which a reply can refer to the source. */
  List<String> sourceNames() {
    return sourceNames;
  }

  Channel channel() {
    return channel;
  }

  EventLoop loop() {
    return channel.eventLoop();
  }

  ReceiverSettings settings() {
    return settings;
  }

  @Override
  public InetSocketAddress remote() {
    return remote;
  }

  String hostName() {
    return hostName;
  }

  /** Returns words that name the proxy in a sentence about the connection; empty without one. */
  String throughProxy() {
    return proxy.map(client -> " through " + client).orElse("");
  }

  @Override
  public String localAddress() {
    return localAddress;
  }

  @Override
  public AttemptRoute route() {
    return new AttemptRoute(source, host, true, attemptTimer.details());
  }

  AttemptTimer attemptTimer() {
    return attemptTimer;
  }

  EhloCapabilities capabilities() {
    return capabilities;
  }

  void capabilities(EhloCapabilities offered) {
    capabilities = offered;
    attemptTimer.onDsnOffer(offered.dsn());
  }

  /** Returns the policy that the connection satisfies. */
  TlsPolicy tlsPolicy() {
    return tlsPolicy;
  }

  @Override
  public boolean encrypted() {
    return encrypted;
  }

  /** Returns whether the TLS handshake has failed because of the certificate of the host. */
  boolean certificateRefused() {
    return certificateRefused;
  }

  @Override
  public Optional<SmtpReply> tlsFailure() {
    return tlsFailure;
  }

  void tlsFailure(SmtpReply reason) {
    tlsFailure = Optional.of(reason);
  }

  @Override
  public boolean over() {
    return over;
  }

  @Override
  public boolean hasAlternative() {
    return alternative;
  }

  void alternatives(boolean otherAddress, boolean ofOtherFamily) {
    alternative = otherAddress;
    otherFamily = ofOtherFamily;
  }

  @Override
  public boolean hasOtherFamily() {
    return otherFamily;
  }

  @Override
  public boolean missesTls() {
    TlsHistory history = shared.tlsHistory();
    return !encrypted
        && (tlsPolicy.use() != TlsPolicy.Use.NEVER || tlsFailure.isPresent())
        && (history.isRequired(remote)
            || (tlsFailure.isPresent()
                && history.failure(remote, hostName, tlsPolicy.check()).isEmpty()));
  }

  @Override
  public boolean hasLostAddress() {
    return shared.sources().hasLostAddress(channel);
  }

  @Override
  public Optional<SmtpReply> unfit(Claim claim) {
    MessageMetadata message = claim.message();
    if (!capabilities.smtpUtf8() && message.needsSmtpUtf8(claim.recipient())) {
      return Optional.of(SmtpReply.of(553, "5.6.7", "Host " + host + " does not support SMTPUTF8"));
    }
    long most = capabilities.sizeMax();
    return most > 0 && message.bodyBytes() > most
        ? Optional.of(
            SmtpReply.of(552, "5.3.4", "Host " + host + " accepts at most " + most + " bytes"))
        : Optional.empty();
  }

  @Override
  public void avoidHost(String site) {
    shared.failures().markSlow(origin, remote, site);
  }

  @Override
  public void requireTls() {
    shared.tlsHistory().onRequired(remote);
  }

  @Override
  public void whenClosed(Runnable task) {
    channel.closeFuture().addListener(_ -> task.run());
  }

  @Override
  public void idle(Duration timeout, BooleanSupplier staysOpen) {
    enter(new IdlePhase(this, staysOpen));
    deadline(timeout);
  }

  /** Returns the number of MAIL commands that the host has accepted. */
  int messages() {
    return messages;
  }

  void messageBegun() {
    messages++;
  }

  /** Called when the last transaction has ended. */
  void ready() {
    readySinceNanos = System.nanoTime();
  }

  /** Returns the end of the last transaction, by the monotonic clock. */
  long readySinceNanos() {
    return readySinceNanos;
  }

  void enter(ConnectionPhase next) {
    phase = next;
  }

  /** Returns what the connection waits for, as a part of a sentence. */
  String awaits() {
    return phase.awaits();
  }

  /** Returns the start of that wait, by the monotonic clock. Thread-safe. */
  long awaitsSinceNanos() {
    return awaitsSinceNanos;
  }

  void write(Object message) {
    // A failed write is reported through exceptionCaught.
    var _ = channel.write(message, channel.voidPromise());
  }

  void send(SmtpRequest request, Duration timeout) {
    write(request);
    channel.flush();
    deadline(timeout);
  }

  /** Sends a line that is not a command of its own, like an answer during AUTH. */
  void sendLine(String line, Duration timeout) {
    write(ByteBufUtil.writeAscii(channel.alloc(), line + "\r\n"));
    channel.flush();
    deadline(timeout);
  }

  /**
   * Lets running traces of the host follow the connection.
   *
   * @param state what a trace that joins now has missed
   */
  void joinTraces(String state) {
    shared.tracer().join(channel, this, hostName, remote, source, state);
  }

  /** Returns whether all received data has been processed. */
  boolean drained() {
    return decoder.drained();
  }

  /** Returns whether the connection must not be used again, because its replies are malformed. */
  boolean isIrregular() {
    return decoder.isIrregular();
  }

  long skippedTexts() {
    return decoder.skippedTexts();
  }

  void secure(SslHandler handler) {
    attemptTimer.onHandshakeStart();
    ChannelPipeline pipeline = channel.pipeline();
    String first = pipeline.context(ReplyTurns.class).name();
    pipeline.addAfter(first, null, handler);
    pipeline.addAfter(first, null, new TlsOverheadLimit());
  }

  @Override
  public void leave() {
    if (end()) {
      phase = new CloseHandler();
      write(SmtpRequests.quit());
      channel.flush();
      deadline(QUIT_TIMEOUT);
    }
  }

  @Override
  public void lose(SmtpReply reason, boolean silent) {
    if (end()) {
      shared.tracer().note(channel, reason.text());
      try {
        // The phase must record a silent host before the socket closes, because the end of this
        // connection allows another one to be opened.
        phase.onLost(reason, silent);
      } finally {
        close();
      }
    }
  }

  @Override
  public void execute(Runnable task) {
    loop()
        .execute(() -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            internalError(e);
          }
        });
  }

  private void internalError(RuntimeException e) {
    LOG.error("connection failed with an internal error host=\"{}\"", host, e);
    protocolError("internal error");
  }

  void protocolError(String what) {
    lose(SmtpReply.of(451, "4.5.0", "Host " + host + ": " + what), false);
  }

  private boolean end() {
    if (over) {
      return false;
    }
    over = true;
    return true;
  }

  private void close() {
    phase = new CloseHandler();
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    var _ = channel.close();
  }

  void deadline(Duration timeout) {
    long now = System.nanoTime();
    awaitsSinceNanos = now;
    deadlineNanos = now + timeout.toNanos();
    if (timer == null || deadlineNanos - timerNanos < 0) {
      if (timer != null) {
        timer.cancel(false);
      }
      startTimer(now);
    }
  }

  private void startTimer(long now) {
    timerNanos = deadlineNanos;
    timer = channel.eventLoop().schedule(this::onTimer, deadlineNanos - now, TimeUnit.NANOSECONDS);
  }

  private void onTimer() {
    timer = null;
    long now = System.nanoTime();
    if (deadlineNanos - now > 0) {
      startTimer(now);
    } else if (over) {
      close();
    } else if (phase.staysOnTimeout()) {
      deadline(settings.get(ReceiverKey.IDLE_TIMEOUT));
    } else if (phase.leavesOnTimeout()) {
      leave();
    } else {
      lose(
          SmtpReply.of(
              451, "4.4.2", "Host " + host + " timed out (awaiting " + phase.awaits() + ")"),
          true);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    replies++;
    phase.onReply((SmtpReply) message);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (over) {
      close();
    } else {
      unlessProxyHasFailed(() -> lose(SmtpReply.of(451, "4.4.2", closedText()), false));
    }
  }

  private String closedText() {
    // HAProxy also closes the connection if it cannot connect to the host.
    return proxy.isPresent()
        ? lostText()
        : "Host " + host + " closed the connection (awaiting " + phase.awaits() + ")";
  }

  private String lostText() {
    return "Connection to " + host + throughProxy() + " lost (awaiting " + phase.awaits() + ")";
  }

  /**
   * Handles the end of the socket. With a proxy, a check first shows whether the proxy is the
   * cause.
   *
   * @param blameHost ends the connection as a failure of the host
   */
  private void unlessProxyHasFailed(Runnable blameHost) {
    if (proxy.isEmpty()) {
      blameHost.run();
    } else if (!checksProxy) {
      checksProxy = true;
      var _ =
          proxy
              .get()
              .check()
              .thenAccept(failure ->
                  execute(() -> failure.ifPresentOrElse(this::onProxyFailed, blameHost)));
    }
  }

  private void onProxyFailed(ProxyException failure) {
    phase.onProxyFailed(failure.reply());
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      phase.onWritable();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      certificateRefused = !handshake.isSuccess() && CertificateProblem.isCause(handshake.cause());
      String detail = handshake.isSuccess() ? "" : CertificateProblem.describe(handshake.cause());
      SslHandler handler = channel.pipeline().get(SslHandler.class);
      if (handshake.isSuccess() && handler != null) {
        encrypted = true;
        SSLSession session = handler.engine().getSession();
        attemptTimer.onHandshakeEnd(
            session.getProtocol(), session.getCipherSuite(), tlsPolicy.check().verified());
      }
      if (handshake.isSuccess() || channel.isActive()) {
        phase.onTls(handshake.isSuccess(), detail);
      } else {
        unlessProxyHasFailed(() -> phase.onTls(false, detail));
      }
    } else if (event instanceof ProxyException failure) {
      onProxyFailed(failure);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("connection failed host=\"{}\"", host, cause);
    if (over) {
      close();
      return;
    }
    switch (cause) {
      case DecoderException e when e.getCause() instanceof SSLException ->
          protocolError(CertificateProblem.describe(e));
      case DecoderException e ->
          protocolError(Objects.toString(e.getMessage(), "invalid SMTP reply"));
      case RuntimeException e -> internalError(e);
      default -> {
        if (proxy.isPresent()) {
          var _ = channel.close();
        }
        unlessProxyHasFailed(() -> lose(SmtpReply.of(451, "4.4.2", lostText()), false));
      }
    }
  }

  /**
   * Limit of what a host sends besides replies: handshake, session tickets, key updates and
   * padding. TLS has no limit for them, and they keep the event loop busy.
   */
  private final class TlsOverheadLimit extends ChannelInboundHandlerAdapter {
    private static final int BYTES_MAX = 64 << 10;
    private static final int BYTES_PER_REPLY = 4 << 10;

    private long left = BYTES_MAX;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      if (left < 0) {
        bytes.release();
        return;
      }
      long cost = bytes.readableBytes() + earned();
      context.fireChannelRead(bytes);
      left = Math.min(BYTES_MAX, left - cost + earned());
      if (left < 0) {
        context.channel().config().setAutoRead(false);
        protocolError("sent too much TLS data without a reply");
        close();
      }
    }

    private long earned() {
      return decoder.decodedBytes() + replies * BYTES_PER_REPLY;
    }
  }

  /** Phase after QUIT or an error, until the socket is closed. */
  private final class CloseHandler implements ConnectionPhase {
    @Override
    public String awaits() {
      return "close";
    }

    @Override
    public void onReply(SmtpReply reply) {
      close();
    }

    @Override
    public void onProxyFailed(SmtpReply reason) {
      close();
    }

    @Override
    public void onLost(SmtpReply reason, boolean silent) {
      // The previous phase has already been notified.
    }
  }
}
