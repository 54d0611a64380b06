package io.mailraft.torture.application;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.MailRecord;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.ThrottleCheck;
import io.mailraft.torture.check.Violations;
import io.mailraft.torture.faults.CleanupStack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** MX hosts for the mail of the application, and their name server. */
final class Receivers implements AutoCloseable {
  static final String DOMAIN = "mx.example";
  static final String SENDER_DOMAIN = "sender." + DOMAIN;
  static final int THROTTLE_PER_SECOND = 2;
  static final int THROTTLE_BURST = 3;

  /** Longer than the expiry of a lease and the delivery by another node. */
  private static final Duration LINGER = Duration.ofSeconds(25);

  private static final Pattern MESSAGE_ID = Pattern.compile("(?m)^Message-ID: (\\S+)");

  /** State of a connection. Only the thread of the connection uses it. */
  private static final class Connection {
    Optional<MailRecord> message = Optional.empty();
    int attempt;
    long attemptNanos;

    /** Time before the last reply to EHLO or DATA. A node starts its next send after this reply. */
    long replyNanos;
  }

  private final MailRecords records;
  private final OutcomeLedger ledger;
  private final Violations violations;
  private final ThrottleCheck throttle;
  private final Map<String, String> poolAddresses;
  private final String proxyAddress;
  private final Set<String> poolNames = ConcurrentHashMap.newKeySet();
  private final CleanupStack cleanupStack = new CleanupStack();

  /** The sink has a thread for each connection. */
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<Connection> connection = ThreadLocal.withInitial(Connection::new);

  private final AtomicInteger domains = new AtomicInteger();
  private final FakeDnsServer dns;
  private final int hosts;
  private int port;
  private volatile Optional<Campaign> campaign = Optional.empty();

  /**
   * @param addresses an address for each MX host
   * @param poolAddresses address of each node in the pool
   * @param proxyAddress source that the proxy owns
   */
  Receivers(
      List<String> addresses,
      Map<String, String> poolAddresses,
      String proxyAddress,
      MailRecords records,
      OutcomeLedger ledger,
      Violations violations)
      throws IOException {
    this.records = records;
    this.ledger = ledger;
    this.violations = violations;
    this.poolAddresses = Map.copyOf(poolAddresses);
    this.proxyAddress = proxyAddress;
    this.throttle = new ThrottleCheck(THROTTLE_PER_SECOND, THROTTLE_BURST, violations);
    this.hosts = addresses.size();
    this.dns = FakeDnsServer.on(addresses.getFirst());
    cleanupStack.push(dns::close);
    try {
      for (int host = 0; host < hosts; host++) {
        InetAddress address = InetAddress.ofLiteral(addresses.get(host));
        SmtpSink sink =
            SmtpSink.start(
                new SmtpSink.Options(
                    new InetSocketAddress(address, port), this::onMessage, this::at));
        cleanupStack.push(sink::close);
        port = sink.port();
        dns.address(host(host), addresses.get(host));
      }
    } catch (IOException | RuntimeException e) {
      cleanupStack.after(e);
      throw e;
    }
    addDomain(SENDER_DOMAIN);
    for (MailKind kind : MailKind.values()) {
      addDomain(domain(kind));
    }
    addDomain(Campaign.DOMAIN);
  }

  private static String host(int number) {
    return "mx.host" + number + ".example";
  }

  private void addDomain(String domain) {
    dns.mx(domain, 10, host(Math.floorMod(domains.getAndIncrement(), hosts)));
  }

  /** Returns the domain of a kind. The cluster document selects the zone by it. */
  static String domain(MailKind kind) {
    return kind.label() + "." + DOMAIN;
  }

  /** Returns the recipient of a new message. */
  String addRecipient(MailRecord message) {
    String domain = domain(message.kind());
    if (message.kind().isProbe() || message.kind().isPooled()) {
      // No node has a new domain in its cache, so each delivery needs the name server.
      domain = message.id() + "." + domain;
      addDomain(domain);
    }
    return message.id() + "@" + domain;
  }

  /** Sets the campaign that learns of the deliveries to its domain. */
  void follow(Campaign next) {
    campaign = Optional.of(next);
  }

  ThrottleCheck throttle() {
    return throttle;
  }

  int port() {
    return port;
  }

  int dnsPort() {
    return dns.port();
  }

  /** Returns the name in EHLO of a node's address in the pool, for a revision of the document. */
  static String poolName(String node, int revision) {
    return node + ".pool" + revision + ".example";
  }

  /** Returns whether mail has arrived with a name of this revision. */
  boolean hasSeenRevision(int revision) {
    return poolAddresses.keySet().stream()
        .anyMatch(node -> poolNames.contains(poolName(node, revision)));
  }

  private SinkAction at(SessionPoint point) {
    Connection state = connection.get();
    switch (point.stage()) {
      case EHLO, HELO -> state.replyNanos = System.nanoTime();
      case RCPT -> {
        return onRecipient(state, point.argument());
      }
      case DATA -> {
        state
            .message
            .filter(message -> message.kind() == MailKind.LINGERING && state.attempt == 1)
            .ifPresent(Receivers::linger);
        state.replyNanos = System.nanoTime();
      }
      default -> {}
    }
    return SinkAction.PROCEED;
  }

  private SinkAction onRecipient(Connection state, String recipient) {
    state.attemptNanos = System.nanoTime();
    // Notifications go to the sender, and are no attempts of its message.
    state.message = records.byAddress(recipient).filter(_ -> !recipient.endsWith(SENDER_DOMAIN));
    if (state.message.isEmpty()) {
      return SinkAction.PROCEED;
    }
    MailRecord message = state.message.get();
    state.attempt = message.onAttempt(state.replyNanos, state.attemptNanos);
    if (message.kind() == MailKind.THROTTLED) {
      throttle.onSend(state.replyNanos, state.attemptNanos);
    }
    return switch (message.kind()) {
      case EXPIRING -> SinkAction.reply("450 4.2.1 Mailbox temporarily unavailable");
      // Sends the pipelined replies now. A node opens further connections only after the reply to
      // MAIL, and needs them for the deliveries that it takes over.
      case LINGERING -> SinkAction.trickle("250 2.1.5 Ok", Duration.ZERO);
      default -> SinkAction.PROCEED;
    };
  }

  private static void linger(MailRecord message) {
    try {
      var _ = message.awaitArrival(LINGER);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void onMessage(SmtpSink.Received received) {
    String recipient = received.recipients().getFirst();
    if (recipient.endsWith("@" + Campaign.DOMAIN)) {
      campaign.ifPresent(current -> received.recipients().forEach(current::onArrived));
      return;
    }
    Optional<MailRecord> found = records.byAddress(recipient);
    if (found.isEmpty()) {
      violations.add(Check.UNEXPECTED, "nobody has submitted a message to " + recipient);
      return;
    }
    MailRecord message = found.get();
    checkSource(received, received.mailFrom().isEmpty() ? MailKind.ORDINARY : message.kind());
    if (received.mailFrom().isEmpty()) {
      String text = new String(received.content(), StandardCharsets.ISO_8859_1);
      Matcher messageId = MESSAGE_ID.matcher(text);
      if (text.contains("\r\nAction: failed\r\n") && messageId.find()) {
        message.onNotification(messageId.group(1));
      }
      return;
    }
    if (message.kind().mustArrive()) {
      ledger.delivered(received, true);
    }
    Connection state = connection.get();
    message.onFinalDot(received.helo(), state.attemptNanos, state.replyNanos, System.nanoTime());
  }

  private void checkSource(SmtpSink.Received received, MailKind kind) {
    boolean pooled = kind.isPooled();
    String source = received.peer().getAddress().getHostAddress();
    boolean correct =
        pooled
            ? poolAddresses.entrySet().stream()
                .anyMatch(owner ->
                    owner.getValue().equals(source)
                        && received.helo().startsWith(owner.getKey() + ".pool"))
            : !poolAddresses.containsValue(source);
    if (!correct || source.equals(proxyAddress) != (kind == MailKind.PROXIED_PROBE)) {
      violations.add(
          Check.SOURCES,
          "mail to %s came from %s (%s); the pool is %s"
              .formatted(received.recipients(), source, received.helo(), poolAddresses));
    } else if (pooled) {
      poolNames.add(received.helo());
    }
  }

  @Override
  public void close() throws IOException {
    cleanupStack.close();
  }
}
