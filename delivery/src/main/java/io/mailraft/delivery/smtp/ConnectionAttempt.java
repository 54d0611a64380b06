package io.mailraft.delivery.smtp;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.proxy.ForbiddenHostException;
import io.mailraft.delivery.proxy.ProxyClient;
import io.mailraft.delivery.proxy.ProxyException;
import io.mailraft.delivery.route.HostAddressResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.tls.CertificateCheck;
import io.mailraft.delivery.tls.ClientCertificate;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.delivery.tls.TlsPolicy;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.mail.socket.TcpKeepAlive;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.smtp.SmtpRequestEncoder;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An attempt to connect to a site from one source. Tries the hosts of the site in order of
 * preference, in random order if the preference is equal, and all their addresses, until a host
 * accepts mail. Runs on one event loop.
 */
public final class ConnectionAttempt implements Connector.Attempt {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAttempt.class);
  private static final int ADDRESSES_MAX = 10;
  private static final int LOOKUP_MILLIS = 1000;
  private static final int DELAY_CHECK_MILLIS = 2000;

  /** Time for the greeting and TLS that every host gets. Some hosts pause for up to 35 s. */
  public static final Duration HANDSHAKE_PATIENCE = Duration.ofSeconds(40);

  /**
   * Time for TCP after which the other addresses go first. It allows for one lost SYN. Unlike in
   * RFC 8305, attempts do not overlap, so no host gets an unused connection.
   */
  private static final int FALLBACK_MILLIS = 1200;

  private static final int WRITE_LOW_BYTES = 64 * 1024;
  private static final int WRITE_HIGH_BYTES = 192 * 1024;

  /**
   * What a connection reads before the others of its event loop get their turn. A long refusal
   * takes milliseconds to classify, and a host can send a hundred of them at once.
   */
  private static final int READ_BYTES_PER_TURN = 2048;

  private static final SmtpReply LEASE_LOST =
      SmtpReply.of(451, "4.3.0", "The lease expired before a connection was opened");

  private static final SmtpReply NO_SOCKET =
      SmtpReply.of(451, "4.3.2", "This node cannot open more sockets");

  /** Receives the progress and exactly one result, on the event loop. */
  public interface Listener {

    /** Counts the attempt under the limits of a host. Returns false if one of them is reached. */
    boolean useHost(String host, InetAddress address);

    /** Returns the address for whose limit the attempt has waited, so that it is tried first. */
    default Optional<Reservation> reservation() {
      return Optional.empty();
    }

    /** Lowers the limit of the present address. Returns false if it has no other connection. */
    default boolean lowerLimit() {
      return false;
    }

    /**
     * Called when the attempt still waits for DNS or TCP. It calls {@link #useHost} again before it
     * talks to a host.
     */
    void onDelayed();

    /** Called when the connection is open and its host accepts mail. */
    void onConnected(HostConnection connection);

    /**
     * Called when a host refuses the connection, before the attempt continues or fails.
     *
     * @param hasOtherFamily whether the attempt continues over the other address family
     */
    void onRefused(SmtpReply reply, String host, boolean hasOtherFamily);

    /**
     * Called when no host accepts mail.
     *
     * @param reply reply of a host, or this node's own reason
     * @param host the host that the reply is from or about; empty if there is none
     */
    void onFailed(Failure failure, SmtpReply reply, String host);

    /** Called when the lease has expired, so that no connection may be opened. */
    void onLeaseLost(SmtpReply reason);
  }

  /** Reasons why there is no connection. */
  public enum Failure {
    /** There is no host to connect to. */
    NO_HOST,
    /** No host could be reached, or none accepted mail. */
    UNREACHABLE,
    /** The hosts are busy with other connections. */
    UNANSWERED,
    /** The hosts have reached a connection limit. */
    LIMITED,
    /** No host had answered when this node had to give up the connection. */
    ABANDONED,
    /** TLS has failed with a host that may be used in clear text, but not for this mail. */
    TLS_FAILED,
    /** Every host answers that it never accepts mail (521, RFC 7504). */
    REFUSES_ALL_MAIL,
    /** The source address has another address family than the hosts. */
    ADDRESS_FAMILY,
    /** The source address cannot be bound on this machine. */
    SOURCE_MISSING,
    /** The proxy of the source has failed. */
    PROXY,
    /** A host says that the source is blocklisted. */
    BLOCKLISTED,
    /** This node cannot open a socket. */
    NO_SOCKET
  }

  /**
   * Progress of an attempt.
   *
   * @param host the host, with its address if it is known
   * @param greeting whether the TCP connection is open
   * @param sinceNanos start of this step, by the monotonic clock
   */
  public record Progress(String host, boolean greeting, long sinceNanos) {}

  /**
   * Hosts that an attempt must not use.
   *
   * @param refused host that has refused the recipients before
   * @param stalled addresses that do not answer the final dot of other messages
   */
  public record ExcludedHosts(Optional<RefusingHost> refused, Set<InetAddress> stalled) {
    public ExcludedHosts {
      stalled = Set.copyOf(stalled);
    }
  }

  /** An address of a host, under whose limit an attempt is counted from its start. */
  public record Reservation(String host, InetAddress address) {}

  /** Why a host is not used. */
  private record Reason(SmtpReply reply, String host) {}

  /** A host that is used in clear text if no other host works. */
  private record TlsFailure(
      InetSocketAddress remote, String hostName, TlsPolicy policy, SmtpReply reason) {}

  /** A host that is tried after all others, because it has timed out or refused the source. */
  private record SlowHost(
      InetAddress address, String hostName, TlsPolicy policy, Optional<SmtpLogin> login) {}

  private final ConnectionContext context;
  private final String siteName;
  private final Route.ToSite site;
  private final ReceiverSettings settings;
  private final Source source;
  private final Optional<ProxyClient> proxy;
  private final ZonePool.Ipv6 ipv6;
  private final EventLoop loop;
  private final boolean remember;
  private final boolean clearText;
  private final HostSecurity.Resolver security;
  private final ExcludedHosts excluded;
  private final BooleanSupplier allowed;
  private final Listener listener;
  private final ArrayDeque<Route.Host> hosts;
  private final ArrayDeque<TlsFailure> tlsFailures = new ArrayDeque<>();
  private final ArrayDeque<SlowHost> slowHosts = new ArrayDeque<>();
  private final ArrayDeque<InetAddress> untried = new ArrayDeque<>();
  private final Set<InetSocketAddress> triedBriefly = new HashSet<>();
  private volatile Progress progress;
  private String hostName = "";
  private TlsPolicy policy = new TlsPolicy(TlsPolicy.Use.NEVER, CertificateCheck.NONE, "");
  private Optional<SmtpLogin> login = Optional.empty();
  private Optional<ClientCertificate> certificate = Optional.empty();
  private boolean alternative;
  private boolean hasIpv4;
  private boolean hasIpv6;

  /** Why the first implementation of TLS has failed with the current address; empty before. */
  private Optional<String> handshakeFailure = Optional.empty();

  private TlsContexts.Implementation failedImplementation = TlsContexts.Implementation.BORING_SSL;

  private int checkedPreference = -1;
  private int tried;

  private boolean policyFailed;
  private boolean unsuited;
  private boolean unanswered;
  private boolean gaveWay;
  private boolean over;
  private boolean triesSlowHosts;
  private boolean delayed;
  private boolean hasMetLimit;
  private Optional<Channel> channel = Optional.empty();
  private Optional<SmtpConnection> connection = Optional.empty();
  private boolean unbound;
  private Optional<Reason> reason = Optional.empty();

  /** Whether every reason so far is permanent. */
  private boolean allPermanent = true;

  /**
   * What an attempt connects to, and how.
   *
   * @param settings timeouts of the connection
   * @param ipv6 whether the attempt uses IPv6 addresses
   * @param clearText whether clear text is allowed after TLS has failed with every host, unless the
   *     TLS policy forbids it
   * @param tls level of TLS that the operator has configured
   */
  public record Target(
      Route.ToSite site,
      ReceiverSettings settings,
      ExcludedHosts excluded,
      ZonePool.Ipv6 ipv6,
      TlsLevel tls,
      boolean clearText) {}

  /**
   * Creates an attempt, which begins with {@link #start}.
   *
   * @param remember whether a failed host is tried last by later attempts; false while other
   *     connections to the site are open
   * @param allowed checked before each connection is opened (I5)
   */
  public ConnectionAttempt(
      ConnectionContext context,
      Target target,
      Source source,
      EventLoop loop,
      boolean remember,
      BooleanSupplier allowed,
      Listener listener) {
    this.context = context;
    this.site = target.site();
    this.siteName = site.siteName();
    this.settings = target.settings();
    this.source = source;
    this.proxy = source.proxy().map(context.proxies()::of);
    this.ipv6 = target.ipv6();
    this.progress = new Progress(site.hosts().getFirst().name(), false, System.nanoTime());
    this.loop = loop;
    this.remember = remember;
    this.clearText = target.clearText();
    this.security =
        new HostSecurity.Resolver(context.tlsPolicies(), context.secrets(), site, target.tls());
    this.excluded = target.excluded();
    this.allowed = allowed;
    this.alternative = site.hosts().size() > 1;
    this.listener = listener;
    List<Route.Host> order = new ArrayList<>(site.hosts());
    Collections.shuffle(order, ThreadLocalRandom.current());
    String reserved = listener.reservation().map(Reservation::host).orElse("");
    order.sort(
        Comparator.comparingInt(Route.Host::preference)
            .thenComparing(host -> !host.name().equals(reserved)));
    this.hosts = new ArrayDeque<>(order);
  }

  public void start() {
    loop.execute(this::nextHost);
    scheduleDelayCheck();
  }

  private void scheduleDelayCheck() {
    var _ = loop.schedule(this::checkDelay, DELAY_CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** A stranger can list names that never resolve, and addresses that never answer. */
  private void checkDelay() {
    if (over) {
      return;
    }
    // A connection to a proxy is active before the host has been reached.
    if (!delayed && (!progress.greeting() || channel.filter(Channel::isActive).isEmpty())) {
      delayed = true;
      listener.onDelayed();
    }
    if (hasOtherAddress()) {
      endIfSilent();
    }
    scheduleDelayCheck();
  }

  private boolean hasOtherAddress() {
    return !untried.isEmpty() || !hosts.isEmpty() || !slowHosts.isEmpty();
  }

  private boolean useHost(String name, InetSocketAddress remote) {
    delayed = false;
    return listener.useHost(name, remote.getAddress());
  }

  /**
   * Tries only other addresses of the same host, because a less preferred host must not get the
   * mail for this reason.
   */
  private void onLimitReached(InetSocketAddress remote, String name) {
    if (!untried.isEmpty()) {
      if (!hasMetLimit) {
        hasMetLimit = true;
        untried.add(remote.getAddress()); // If no other address works, the site waits for this one.
      }
      tried--;
      nextAddress();
      return;
    }
    String host = text(remote, name);
    connectFailed(
        Failure.LIMITED,
        new Reason(
            SmtpReply.of(451, "4.4.5", "The connection limit for " + host + " is reached"), host));
  }

  @Override
  public Progress progress() {
    return progress;
  }

  @Override
  public Optional<String> connectedFrom() {
    return connection.map(last -> last.localAddress());
  }

  private void nextHost() {
    channel = Optional.empty();
    Route.Host host = hosts.poll();
    if (host == null && !slowHosts.isEmpty()) {
      SlowHost slow = slowHosts.remove();
      triesSlowHosts = true;
      hostName = slow.hostName();
      policy = slow.policy();
      login = slow.login();
      untried.add(slow.address());
      nextAddress();
      return;
    }
    if (host == null && clearText && !tlsFailures.isEmpty()) {
      TlsFailure last = tlsFailures.remove();
      hostName = last.hostName();
      policy = last.policy().inClearText();
      connect(last.remote(), Optional.of(last.reason()));
      return;
    }
    if (host == null) {
      connectFailed(failure(), reason.orElseGet(this::noHost));
      return;
    }
    if (!site.fixed() && host.preference() > checkedPreference) {
      hosts.addFirst(host);
      checkPreference(host.preference());
      return;
    }
    hostName = host.name();
    var _ = addresses(host).thenAccept(found -> onAddresses(host, found));
  }

  private void onAddresses(Route.Host host, HostAddressResolver.Result found) {
    if (found instanceof HostAddressResolver.Result.Usable usable) {
      var _ =
          security
              .find(host, usable)
              .thenAccept(how -> loop.execute(() -> onSecurity(how, usable)));
    } else {
      loop.execute(() -> onAddresses(found));
    }
  }

  private void onSecurity(HostSecurity how, HostAddressResolver.Result.Usable addresses) {
    if (over) {
      return;
    }
    switch (how) {
      case HostSecurity.Usable usable -> {
        policy = usable.policy();
        login = usable.login();
        certificate = usable.certificate();
        onAddresses(addresses);
      }
      case HostSecurity.Unusable(SmtpReply reply) -> {
        policyFailed = true;
        recordReason(reply, false, hostName);
        nextHost();
      }
    }
  }

  private Reason noHost() {
    String text =
        excluded.refused().isPresent()
            ? "The receiver has no other host"
            : "No host of " + siteName + " can be reached";
    return new Reason(SmtpReply.of(451, "4.4.4", text), "");
  }

  private CompletableFuture<HostAddressResolver.Result> addresses(Route.Host host) {
    return context
        .resolver()
        .find(host, site, source, ipv6)
        .exceptionally(e -> lookupFailed(host, e));
  }

  /**
   * Checks whether this cluster is one of the hosts of a preference. If it is, these hosts and all
   * worse ones are not used (RFC 5321 5.1). Lookups that take longer than {@link #LOOKUP_MILLIS}
   * are not awaited.
   */
  private void checkPreference(int preference) {
    checkedPreference = preference;
    List<CompletableFuture<HostAddressResolver.Result>> lookups =
        hosts.stream()
            .filter(host -> host.preference() == preference)
            .map(host ->
                context
                    .resolver()
                    .findOptional(host, site, source, ipv6)
                    .exceptionally(e -> lookupFailed(host, e)))
            .toList();
    var _ =
        CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
            .completeOnTimeout(null, LOOKUP_MILLIS, TimeUnit.MILLISECONDS)
            .thenRun(() -> loop.execute(() -> onPreferenceChecked(lookups)));
  }

  private void onPreferenceChecked(List<CompletableFuture<HostAddressResolver.Result>> lookups) {
    if (over) {
      return;
    }
    for (CompletableFuture<HostAddressResolver.Result> lookup : lookups) {
      if (lookup.isDone()
          && lookup.join() instanceof HostAddressResolver.Result.Loop(SmtpReply reply)) {
        onLoop(reply);
        return;
      }
    }
    nextHost();
  }

  private void onLoop(SmtpReply reply) {
    if (checkedPreference == site.hosts().getFirst().preference()) {
      recordReason(reply, true, hosts.getFirst().name());
    } else if (allPermanent) {
      // This cluster is a backup MX, and none of the better hosts has an address.
      recordReason(
          SmtpReply.of(
              451,
              "4.4.4",
              "No usable MX host has a lower preference value than this cluster: " + reply.text()),
          false,
          hosts.getFirst().name());
    }
    hosts.clear();
    untried.clear();
    nextHost();
  }

  private void connectFailed(Failure failure, Reason why) {
    over = true;
    listener.onFailed(failure, why.reply(), why.host());
  }

  @Override
  public void giveWay() {
    loop.execute(() -> {
      if (!over) {
        gaveWay = true;
        hosts.clear();
        untried.clear();
        slowHosts.clear();
        tlsFailures.clear();
        SmtpReply reply = silence();
        Reason why = new Reason(reply, progress.host());
        reason = Optional.of(why);
        if (channel.isPresent()) {
          interrupt(reply);
        } else {
          connectFailed(Failure.ABANDONED, why);
        }
      }
    });
  }

  @Override
  public void endIfAddressHasLeft() {
    loop.execute(() -> {
      if (channel.filter(context.sources()::hasLostAddress).isPresent()) {
        giveWay();
      }
    });
  }

  /** Continues with the next address. Returns at once. */
  public void timeOut() {
    loop.execute(() -> {
      if (!over) {
        interrupt(silence());
      }
    });
  }

  @Override
  public void endIfSilent() {
    Progress step = progress;
    if (System.nanoTime() - step.sinceNanos() >= HANDSHAKE_PATIENCE.toNanos()) {
      loop.execute(() -> {
        if (!over && step.equals(progress) && (!site.fixed() || hasOtherAddress())) {
          interrupt(silence());
        }
      });
    }
  }

  private SmtpReply silence() {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - progress.sinceNanos());
    return SmtpReply.of(
        451, "4.4.2", "Host " + progress.host() + " has not answered for " + seconds + " s");
  }

  /** Closes the connection that is being opened. The attempt continues with the next address. */
  private void interrupt(SmtpReply reply) {
    connection.ifPresent(one -> one.lose(reply, true));
    channel.ifPresent(opened -> {
      var _ = opened.close();
    });
  }

  private static HostAddressResolver.Result lookupFailed(Route.Host host, Throwable thrown) {
    LOG.error("address lookup failed host={}", host.name(), thrown);
    return new HostAddressResolver.Result.Unusable(
        SmtpReply.of(451, "4.4.3", "Internal error in the address lookup for " + host.name()),
        false);
  }

  private Failure failure() {
    if (gaveWay) {
      return Failure.ABANDONED;
    }
    if (unbound) {
      return Failure.SOURCE_MISSING;
    }
    if (unanswered) {
      return Failure.UNANSWERED;
    }
    if (!tlsFailures.isEmpty()) {
      return Failure.TLS_FAILED;
    }
    if (tried > 0 || policyFailed) {
      return allPermanent ? Failure.REFUSES_ALL_MAIL : Failure.UNREACHABLE;
    }
    return unsuited ? Failure.ADDRESS_FAMILY : Failure.NO_HOST;
  }

  private void onAddresses(HostAddressResolver.Result result) {
    if (over) {
      return;
    }
    switch (result) {
      case HostAddressResolver.Result.Usable usable -> {
        alternative |= usable.addresses().size() > 1;
        hasIpv4 |= usable.addresses().stream().anyMatch(Inet4Address.class::isInstance);
        hasIpv6 |= usable.addresses().stream().anyMatch(Inet6Address.class::isInstance);
        usable.addresses().stream()
            .filter(address -> excluded.refused().filter(host -> host.excludes(address)).isEmpty())
            .forEach(untried::add);
        listener
            .reservation()
            .map(Reservation::address)
            .filter(untried::remove)
            .ifPresent(untried::addFirst);
      }
      case HostAddressResolver.Result.Unusable unusable -> {
        unsuited |= unusable.unsuited();
        recordReason(unusable.reply(), unusable.reply().permanent(), hostName);
      }
      case HostAddressResolver.Result.Loop(SmtpReply reply) -> {
        onLoop(reply);
        return;
      }
    }
    nextAddress();
  }

  /** An address family that has failed in this attempt is no alternative after a refusal. */
  private void onFamilyTried(InetAddress address) {
    hasIpv4 &= !(address instanceof Inet4Address);
    hasIpv6 &= !(address instanceof Inet6Address);
  }

  private void nextAddress() {
    handshakeFailure = Optional.empty();
    InetAddress address = untried.poll();
    if (address == null && hasMetLimit) {
      connectFailed(Failure.UNANSWERED, reason.orElseGet(this::noHost));
      return;
    }
    if (address == null) {
      nextHost();
      return;
    }
    InetSocketAddress remote = new InetSocketAddress(address, site.port());

    Optional<SmtpReply> lastTlsFailure =
        policy.use() == TlsPolicy.Use.NEVER || policy.isRequired()
            ? Optional.empty()
            : context.tlsHistory().failure(remote, hostName, policy.check());
    if (!triesSlowHosts
        && (lastTlsFailure.isPresent() || context.failures().isSlow(source, remote, siteName))) {
      onFamilyTried(address);
      slowHosts.add(new SlowHost(address, hostName, policy, login));
      nextAddress();
    } else if (excluded.stalled().contains(address)) {
      unanswered = true;
      recordReason(
          SmtpReply.of(
              451,
              "4.4.2",
              "Host "
                  + text(remote, hostName)
                  + " has not answered the final dot of other messages yet"),
          false,
          text(remote, hostName));
      nextAddress();
    } else if (clearText
        && lastTlsFailure.isPresent()
        && !context.tlsHistory().isRequired(remote)) {
      onTlsFailure(remote, lastTlsFailure.get());
      nextAddress();
    } else if (tried++ < ADDRESSES_MAX) {
      connect(remote, Optional.empty());
    } else {
      // The remaining addresses may work.
      allPermanent = false;
      hosts.clear();
      untried.clear();
      nextHost();
    }
  }

  private void onTlsFailure(InetSocketAddress remote, SmtpReply reason) {
    if (policy.isRequired()) {
      // The host is not marked as failed, because mail under another policy may use it.
      policyFailed = true;
      recordReason(
          new SmtpReply(
              reason.code(),
              List.of(reason.lines().getFirst() + " (required by " + policy.reason() + ")")),
          false,
          text(remote, hostName));
    } else if (context.tlsHistory().isRequired(remote)) {
      // Nor here, because TLS may work under another name of the address.
      policyFailed = true;
      recordReason(reason, false, text(remote, hostName));
    } else {
      recordReason(reason, false, text(remote, hostName));
      tlsFailures.add(new TlsFailure(remote, hostName, policy, reason));
    }
  }

  /**
   * Opens a connection.
   *
   * @param tlsFailure why the connection stays in clear text; empty to use TLS if the host offers
   *     it
   */
  private void connect(InetSocketAddress remote, Optional<SmtpReply> tlsFailure) {
    onFamilyTried(remote.getAddress());
    if (!allowed.getAsBoolean()) {
      over = true;
      listener.onLeaseLost(LEASE_LOST);
      return;
    }
    if (!useHost(hostName, remote)) {
      onLimitReached(remote, hostName);
      return;
    }
    progress = new Progress(text(remote, hostName), false, System.nanoTime());
    ReplyDecoder decoder = new ReplyDecoder();
    boolean mayFallBack = (hasMetLimit || hasOtherAddress()) && triedBriefly.add(remote);
    long timeoutMillis =
        Math.min(
            mayFallBack ? FALLBACK_MILLIS : Integer.MAX_VALUE,
            settings.get(ReceiverKey.CONNECT_TIMEOUT).toMillis());
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(
                ChannelOption.RECVBUF_ALLOCATOR,
                new FixedRecvByteBufAllocator(READ_BYTES_PER_TURN).maxMessagesPerRead(1))
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) timeoutMillis)
            .option(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(WRITE_LOW_BYTES, WRITE_HIGH_BYTES))
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(new ReplyTurns(), decoder, new SmtpRequestEncoder());
                  }
                });
    TcpKeepAlive.OPTIONS.forEach(
        (option, value) -> bootstrap.option(NioChannelOption.of(option), value));
    long begunNanos = System.nanoTime();
    ChannelFuture connecting = open(bootstrap, remote, Duration.ofMillis(timeoutMillis));
    String name = hostName;
    channel = Optional.of(connecting.channel());
    connecting.addListener(done -> {
      if (done.isSuccess() && delayed && !useHost(name, remote)) {

        var _ = connecting.channel().close();
        onLimitReached(remote, name);
      } else if (done.isSuccess()) {
        startHandshake(connecting.channel(), decoder, remote, name, tlsFailure, begunNanos);
      } else if (mayFallBack && !gaveWay && done.cause() instanceof ConnectTimeoutException) {
        context.failures().markSlow(source, remote, siteName);
        recordReason(refusal(remote, name, done.cause()), false, text(remote, name));
        slowHosts.add(new SlowHost(remote.getAddress(), name, policy, login));
        nextAddress();
      } else {
        // If no channel was created, Netty calls this listener on another thread.
        loop.execute(() -> onTcpConnectFailed(remote, name, done.cause()));
      }
    });
  }

  private ChannelFuture open(Bootstrap bootstrap, InetSocketAddress remote, Duration timeout) {
    if (proxy.isPresent()) {
      return proxy.get().connect(bootstrap, source.address().orElseThrow(), remote, timeout);
    }
    return source
        .address()
        .or(() -> context.sources().pick(remote.getAddress()))
        .map(local -> bootstrap.connect(remote, new InetSocketAddress(local, 0)))
        .orElseGet(() -> bootstrap.connect(remote));
  }

  private void onTcpConnectFailed(InetSocketAddress remote, String name, Throwable cause) {
    context.tracer().onConnectFailed(name, remote, refusal(remote, name, cause).text());
    if (cause instanceof ChannelException) {
      onNoSocket(cause);
    } else if (cause instanceof ProxyException failure) {
      connectFailed(Failure.PROXY, new Reason(failure.reply(), ""));
    } else if (cause instanceof ForbiddenHostException) {
      // Without the host, so that the outcome does not count as its refusal.
      recordReason(refusal(remote, name, cause), false, "");
      nextAddress();
    } else if (!source.own() && isBind(cause)) {
      onBindFailed(remote, name, cause);
    } else {
      onHostFailed(remote, refusal(remote, name, cause));
      nextAddress();
    }
  }

  /** Handles a failed socket creation. Most likely the process has no file descriptor left. */
  private void onNoSocket(Throwable cause) {
    if (context.failures().shouldLogNoSocket()) {
      LOG.warn("cannot open sockets, retrying; check the limit of open files", cause);
    }
    connectFailed(Failure.NO_SOCKET, new Reason(NO_SOCKET, ""));
  }

  /**
   * Returns whether binding failed. Netty wraps the system's exception to add the remote address.
   */
  private static boolean isBind(Throwable cause) {
    return cause instanceof BindException || cause.getCause() instanceof BindException;
  }

  /** Handles a failed bind. Other addresses of the site would fail the same way. */
  private void onBindFailed(InetSocketAddress remote, String name, Throwable cause) {
    LOG.warn(
        "cannot bind source address source={} error=\"{}\"",
        source,
        String.valueOf(cause.getMessage()));
    unbound = true;
    recordReason(refusal(remote, name, cause), false, text(remote, name));
    slowHosts.clear();
    hosts.clear();
    untried.clear();
    nextHost();
  }

  private void startHandshake(
      Channel channel,
      ReplyDecoder decoder,
      InetSocketAddress remote,
      String name,
      Optional<SmtpReply> tlsFailure,
      long begunNanos) {
    progress = new Progress(text(remote, name), true, System.nanoTime());
    SmtpConnection connection =
        new SmtpConnection(
            channel,
            decoder,
            source,
            new SmtpConnection.Peer(remote, name, settings, policy, proxy),
            new AttemptTimer(System::nanoTime, begunNanos),
            context);
    tlsFailure.ifPresent(connection::tlsFailure);
    this.connection = Optional.of(connection);

    // Hosts that were not looked up yet rarely lack IPv4.
    connection.alternatives(
        alternative && !triesSlowHosts,
        source.own()
            && (remote.getAddress() instanceof Inet4Address
                ? hasIpv6
                : hasIpv4 || !hosts.isEmpty()));
    boolean isSecondTry = handshakeFailure.isPresent();
    TlsContexts.Implementation implementation =
        isSecondTry ? failedImplementation.other() : context.tlsHistory().implementation(remote);
    SmtpHandshake.Listener handshakeListener =
        new SmtpHandshake.Listener() {
          @Override
          public void ready() {
            over = true;

            context.failures().clear(source, remote);
            if (connection.encrypted()) {
              context.tlsHistory().onSuccess(remote, name, connection.tlsPolicy().check());
              if (isSecondTry) {
                context.tlsHistory().prefer(remote, implementation);
              }
            }
            listener.onConnected(connection);
          }

          @Override
          public void refused(SmtpReply reply) {
            if (connection.classify(reply).category() == ReplyCategory.RATE_LIMITED
                && listener.lowerLimit()) {
              listener.onRefused(reply, text(remote, name), false);
              onceClosed(
                  channel,
                  () -> connectFailed(Failure.UNANSWERED, new Reason(reply, text(remote, name))));
              return;
            }
            RefusingHost family = RefusingHost.withFamily(remote.getAddress());
            boolean hasOtherFamily =
                untried.stream().anyMatch(address -> !family.excludes(address));
            listener.onRefused(reply, text(remote, name), hasOtherFamily);

            if (connection.classify(reply).action() != ReplyAction.PAUSE_SOURCE) {
              unusable(reply);
            } else if (hasOtherFamily) {
              untried.removeIf(family::excludes);
              unusable(reply);
            } else {
              Reason why = new Reason(reply, text(remote, name));
              onceClosed(channel, () -> connectFailed(Failure.BLOCKLISTED, why));
            }
          }

          @Override
          public void refusesAllMail(SmtpReply reply) {
            listener.onRefused(reply, text(remote, name), false);

            // The reply is not cached: it bounces mail, so each attempt must check the host again.
            recordReason(reply, true, text(remote, name));
            onceClosed(channel, ConnectionAttempt.this::nextAddress);
          }

          @Override
          public void unusable(SmtpReply reply) {
            onHostFailed(remote, reply);
            onceClosed(channel, ConnectionAttempt.this::nextAddress);
          }

          @Override
          public void proxyFailed(SmtpReply reply) {
            onceClosed(channel, () -> connectFailed(Failure.PROXY, new Reason(reply, "")));
          }

          @Override
          public void loginFailed(SmtpReply reply) {
            // The host is not marked as failed, because another zone may have another login.
            policyFailed = true;
            recordReason(reply, false, text(remote, name));
            onceClosed(channel, ConnectionAttempt.this::nextAddress);
          }

          @Override
          public void handshakeRefused(String reason) {
            if (handshakeFailure.isPresent() || gaveWay) {
              tlsFailed(handshakeFailure.orElse(reason));
              return;
            }
            handshakeFailure = Optional.of(reason);
            failedImplementation = implementation;
            onceClosed(
                channel,
                () -> {
                  if (gaveWay) {
                    nextHost();
                  } else {
                    connect(remote, Optional.empty());
                  }
                });
          }

          @Override
          public void tlsFailed(String reason) {
            if (gaveWay) {
              onceClosed(channel, ConnectionAttempt.this::nextHost);
              return;
            }
            SmtpReply reply =
                SmtpReply.of(451, "4.7.5", "No TLS with " + text(remote, name) + ": " + reason);
            context.tlsHistory().onFailure(remote, name, policy.check(), reply);
            onTlsFailure(remote, reply);
            onceClosed(channel, ConnectionAttempt.this::nextAddress);
          }
        };
    new SmtpHandshake(
            connection,
            new SmtpHandshake.Options(
                source.helo(),
                policy,
                policy.isRequired() || context.tlsHistory().isExpected(remote),
                site.security().implicitTls(),
                implementation,
                login,
                certificate),
            context.tls(),
            handshakeListener)
        .start();
    channel.pipeline().addLast(connection);
    connection.joinTraces("connected" + connection.throughProxy());
  }

  /** Runs a task when the socket is closed. Until then the connection counts towards the limits. */
  private static void onceClosed(Channel channel, Runnable next) {
    channel.closeFuture().addListener(done -> next.run());
  }

  private static SmtpReply refusal(InetSocketAddress remote, String name, Throwable cause) {
    // This node closes a channel that is still connecting only if it has waited long enough.
    String problem =
        cause instanceof ClosedChannelException
            ? "connection timed out"
            : Objects.toString(cause.getMessage(), cause.getClass().getSimpleName());
    String address = ": " + remote; // Netty appends the address, which the text has already.
    return SmtpReply.of(
        451,
        "4.4.1",
        "No connection to "
            + text(remote, name)
            + ":"
            + remote.getPort()
            + ": "
            + (problem.endsWith(address)
                ? problem.substring(0, problem.length() - address.length())
                : problem));
  }

  private static String text(InetSocketAddress remote, String name) {
    return name + " [" + HostAddressResolver.text(remote.getAddress()) + "]";
  }

  private void onHostFailed(InetSocketAddress remote, SmtpReply reply) {
    if (gaveWay) {
      return;
    }
    if (remember) {
      context.failures().mark(source, remote);
    }
    recordReason(reply, false, text(remote, hostName));
  }

  /** Stores the last temporary reason, or the last permanent one if there is no temporary one. */
  private void recordReason(SmtpReply reply, boolean permanent, String host) {
    if (allPermanent || !permanent) {
      reason = Optional.of(new Reason(reply, host));
    }
    allPermanent &= permanent;
  }
}
