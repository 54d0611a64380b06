package io.mailraft.delivery.engine.rig;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DeliveryConfig;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.receiver.Receiver;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.Rate;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.DeliverySettings;
import io.mailraft.delivery.LeaseCheck;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.UnlimitedPermits;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.engine.QueueConnection;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.reply.RuleClassifier;
import io.mailraft.delivery.tls.EmptyPolicyStore;
import io.mailraft.runtime.tls.Authorities;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Test environment of an engine: message bodies in memory, a lease that a test can end, outcomes to
 * wait for, simulated send permits, and a record of the engine's demand.
 */
public final class Rig implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration DNS_TIMEOUT = Duration.ofSeconds(5);
  public static final String BODY = "Subject: x\r\n\r\n.dot\r\nline\r\n";

  public final Map<String, byte[]> bodies = new ConcurrentHashMap<>();
  public final BlockingQueue<Outcome> outcomes = new LinkedBlockingQueue<>();
  public final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  public final RecordedDemand recordedDemand;
  public final RuleClassifier classifier = new RuleClassifier();
  public final BlockingQueue<RefusalListener.Refusal> refusals = new LinkedBlockingQueue<>();
  public final BlockingQueue<ReceiverAction> passedTests = new LinkedBlockingQueue<>();
  private final AtomicLong ids = new AtomicLong();
  public volatile LeaseCheck lease = epoch -> true;

  /** Other nodes that serve the zone. */
  public volatile List<OtherNodes.Peer> others = List.of();

  /** Completes when the outcomes reported so far are in the journal. */
  public volatile CompletableFuture<Void> written = CompletableFuture.completedFuture(null);

  /** Runs on the thread that reports an outcome. */
  public volatile Runnable onOutcome = () -> {};

  public final DeliveryEngine engine;
  private volatile ZoneAssignment plan;

  private Rig(Setup setup) {
    recordedDemand = setup.feeder.map(Feeder::recordedDemand).orElseGet(RecordedDemand::new);
    ClaimDemandListener demand = setup.feeder.isPresent() ? setup.feeder.get() : recordedDemand;
    OutcomeSink sink = setup.feeder.isPresent() ? setup.feeder.get() : new Journal();
    engine =
        new DeliveryEngine(
            setup.settings(),
            new QueueConnection(
                setup.contents.orElse(this::open),
                epoch -> lease.alive(epoch),
                sink,
                setup.permits,
                demand,
                new Listener(),
                zone -> others),
            setup.converter,
            classifier,
            registry);
    setup.feeder.ifPresent(feeder -> feeder.feeds(engine::offer));
    plan = setup.plan();
    engine.zones(Map.of("default", plan));
  }

  private final class Listener implements RefusalListener {
    @Override
    public void onRefusal(Refusal refusal) {
      refusals.add(refusal);
    }

    @Override
    public void onTestPassed(ReceiverAction pause) {
      passedTests.add(pause);
    }
  }

  /** Replaces the automatic actions, as the cluster does. */
  public void actions(ReceiverAction... all) {
    ReceiverActions actions = new ReceiverActions(List.of(all));
    engine.follow(actions);
    plan(
        new ZoneAssignment(
            plan.config(),
            plan.connections(),
            plan.sources(),
            plan.elsewhere(),
            new ReceiverResolver(plan.config(), ReceiverTable.NONE, ReceiverTable.NONE, actions),
            plan.shares(),
            plan.blocklistPause(),
            Map.of()));
  }

  private final class Journal implements OutcomeSink {
    @Override
    public void report(Outcome outcome) {
      onOutcome.run();
      outcomes.add(outcome);
    }

    @Override
    public CompletableFuture<Void> written() {
      return written;
    }
  }

  /** Returns the assignment of the zone {@code default}. */
  public ZoneAssignment plan() {
    return plan;
  }

  /** Replaces the assignment of the zone. */
  public void plan(ZoneAssignment fresh) {
    plan = fresh;
    engine.zones(Map.of("default", fresh));
  }

  /** Returns an assignment of all of a zone's connections, without throttles. */
  public static ZoneAssignment plan(ZoneConfig zone) {
    return new ZoneAssignment(
        zone,
        zone.connections(),
        zone.pool().sources(),
        List.of(),
        receivers(zone, ReceiverTable.NONE),
        (counter, limit) -> limit,
        Duration.ofHours(6),
        Map.of());
  }

  /** Builder of a rig. Each method changes this setup. */
  public static final class Setup {
    private ZoneConfig zone;
    private Duration commandTimeout = Duration.ofSeconds(20);
    private Duration idleTimeout = Duration.ofSeconds(20);
    private Duration expireAfter = Duration.ofDays(2);
    private int messagesMax = 100;
    private int recipientsMax = 50;
    private DnsConfig dns = new DnsConfig(List.of(), DNS_TIMEOUT);
    private List<String> local = List.of("127.0.0.1");
    private boolean loopbackMx = true;
    private List<Cidr> refusedNetworks = List.of();
    private Optional<MessageContentReader> contents = Optional.empty();
    private ContentConverter converter = ContentConverter.NONE;
    private Optional<Feeder> feeder = Optional.empty();
    private SendPermits permits = new UnlimitedPermits();
    private ReceiverTable throttles = ReceiverTable.NONE;
    private ZoneAssignment.Shares shares = (counter, limit) -> limit;
    private ReturnPaths returnPaths = ReturnPaths.ORIGINAL;
    private Duration blocklistPause = Duration.ofHours(6);
    private TlsSettings tls = noAuthorities();

    public Setup(ZoneConfig zone) {
      this.zone = zone;
    }

    public Setup connections(int most) {
      zone =
          new ZoneConfig(
              zone.name(),
              most,
              zone.host(),
              zone.port(),
              zone.routing(),
              zone.pool(),
              zone.rate());
      return this;
    }

    /**
     * Sets the pool. Sources are written {@code 127.0.0.11}, or {@code 127.0.0.11*3} with a weight.
     */
    public Setup pool(ZonePool.Ipv6 ipv6, ZonePool.PoolHash hash, String... sources) {
      zone = Rig.pooled(zone, ipv6, hash, sources);
      return this;
    }

    public Setup pool(String... sources) {
      return pool(ZonePool.Ipv6.AUTO, ZonePool.PoolHash.NONE, sources);
    }

    public Setup pool(PoolSource... sources) {
      ZonePool pool = new ZonePool(List.of(sources), ZonePool.Ipv6.AUTO, ZonePool.PoolHash.NONE);
      zone =
          new ZoneConfig(
              zone.name(),
              zone.connections(),
              zone.host(),
              zone.port(),
              zone.routing(),
              pool,
              zone.rate());
      return this;
    }

    /** Sets the TLS settings of the engine. */
    public Setup tls(TlsSettings other) {
      tls = other;
      return this;
    }

    /** Sets TLS and login of the zone. */
    public Setup security(ZoneSecurity security) {
      zone = secured(zone, security);
      return this;
    }

    /** Sets the rate of the whole zone. */
    public Setup rate(String rate) {
      zone =
          new ZoneConfig(
              zone.name(),
              zone.connections(),
              zone.host(),
              zone.port(),
              zone.routing(),
              zone.pool(),
              Optional.of(Rate.parse(rate)));
      return this;
    }

    /** Sets a queue that assigns claims and receives outcomes. */
    public Setup feeder(Feeder queue) {
      feeder = Optional.of(queue);
      return this;
    }

    public Setup throttling(SendPermits other) {
      permits = other;
      return this;
    }

    public Setup throttles(Throttle... entries) {
      throttles = Rig.throttles(entries);
      return this;
    }

    public Setup shares(ZoneAssignment.Shares other) {
      shares = other;
      return this;
    }

    public Setup returnPaths(ReturnPaths paths) {
      returnPaths = paths;
      return this;
    }

    public Setup blocklistPause(Duration pause) {
      blocklistPause = pause;
      return this;
    }

    private ZoneAssignment plan() {
      return new ZoneAssignment(
          zone,
          zone.connections(),
          zone.pool().sources(),
          List.of(),
          receivers(zone, throttles),
          shares,
          blocklistPause,
          Map.of());
    }

    public Setup timeout(Duration duration) {
      commandTimeout = duration;
      return this;
    }

    public Setup expireAfter(Duration age) {
      expireAfter = age;
      return this;
    }

    public Setup idle(Duration duration) {
      idleTimeout = duration;
      return this;
    }

    public Setup messagesMax(int most) {
      messagesMax = most;
      return this;
    }

    public Setup recipientsMax(int most) {
      recipientsMax = most;
      return this;
    }

    Setup dns(int port) {
      return dns(new DnsConfig(List.of(new HostPort("127.0.0.1", port)), DNS_TIMEOUT));
    }

    public Setup dns(DnsConfig config) {
      dns = config;
      return this;
    }

    public Setup local(String... addresses) {
      local = List.of(addresses);
      return this;
    }

    public Setup noLoopbackMx() {
      loopbackMx = false;
      return this;
    }

    public Setup refusedNetworks(String... networks) {
      refusedNetworks = Arrays.stream(networks).map(Cidr::parse).toList();
      return this;
    }

    public Setup bodies(MessageContentReader other) {
      contents = Optional.of(other);
      return this;
    }

    public Setup converter(ContentConverter other) {
      converter = other;
      return this;
    }

    public Rig start() {
      return new Rig(this);
    }

    private DeliverySettings settings() {
      ReceiverSettings receivers =
          timeouts(commandTimeout)
              .with(ReceiverKey.EXPIRE_AFTER, expireAfter)
              .with(ReceiverKey.IDLE_TIMEOUT, idleTimeout)
              .with(ReceiverKey.MAX_MESSAGES_PER_CONNECTION, messagesMax)
              .with(ReceiverKey.MAX_RECIPIENTS_PER_TRANSACTION, recipientsMax);
      DeliveryConfig config =
          new DeliveryConfig(
              Optional.empty(), receivers, refusedNetworks, List.of(), Optional.empty());
      return new DeliverySettings(
          config,
          dns,
          local.stream().map(InetAddress::ofLiteral).toList(),
          "mx.example",
          loopbackMx,
          tls,
          returnPaths,
          InstantSource.system());
    }
  }

  /** Returns TLS settings without certificate authorities, MTA-STS policies and secrets. */
  public static TlsSettings noAuthorities() {
    try {
      return new TlsSettings(
          Authorities.load(Optional.empty()), new EmptyPolicyStore(), 443, SecretReader.NONE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns settings with one value for all timeouts. */
  public static ReceiverSettings timeouts(Duration timeout) {
    ReceiverSettings settings =
        ReceiverSettings.BUILT_IN.with(
            ReceiverKey.RETRY,
            new RetrySchedule(List.of(Duration.ofMinutes(5), Duration.ofMinutes(7))));
    for (ReceiverKey<Duration> key :
        List.of(
            ReceiverKey.CONNECT_TIMEOUT,
            ReceiverKey.GREETING_TIMEOUT,
            ReceiverKey.COMMAND_TIMEOUT,
            ReceiverKey.DATA_START_TIMEOUT,
            ReceiverKey.DATA_BLOCK_TIMEOUT,
            ReceiverKey.DATA_END_TIMEOUT,
            ReceiverKey.IDLE_TIMEOUT)) {
      settings = settings.with(key, timeout);
    }
    return settings;
  }

  /** Returns the settings for receivers of a document that has only throttles. */
  public static ReceiverResolver receivers(ZoneConfig zone, ReceiverTable throttles) {
    return new ReceiverResolver(zone, throttles, ReceiverTable.NONE, ReceiverActions.NONE);
  }

  public static ReceiverTable throttles(Throttle... entries) {
    Map<String, Receiver> byKey = new LinkedHashMap<>();
    for (Throttle entry : entries) {
      byKey.put(
          entry.entry(),
          new Receiver(entry.entry(), Optional.of(entry), ReceiverSettings.BUILT_IN));
    }
    return new ReceiverTable(byKey);
  }

  public static Throttle rate(String entry, String rate, int burst, Throttle.Scope per) {
    return new Throttle(entry, Optional.of(Rate.parse(rate)), burst, OptionalInt.empty(), per);
  }

  public static Throttle connections(String entry, int most, Throttle.Scope per) {
    return new Throttle(entry, Optional.empty(), 1, OptionalInt.of(most), per);
  }

  public static ZoneConfig pooled(
      ZoneConfig zone, ZonePool.Ipv6 ipv6, ZonePool.PoolHash hash, String... sources) {
    return new ZoneConfig(
        zone.name(),
        zone.connections(),
        zone.host(),
        zone.port(),
        zone.routing(),
        new ZonePool(Arrays.stream(sources).map(Rig::source).toList(), ipv6, hash),
        zone.rate());
  }

  /** Returns a source that is selected before the others of its pool, however much it sends. */
  public static String preferred(String address) {
    return address + "*" + Integer.MAX_VALUE;
  }

  private static PoolSource source(String text) {
    int star = text.indexOf('*');
    String address = star < 0 ? text : text.substring(0, star);
    return new PoolSource(
        address,
        Optional.of("s" + address.replaceAll("[.:]", "-") + ".example"),
        star < 0 ? 1 : Integer.parseInt(text.substring(star + 1)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  public static Setup to(int port) {
    return new Setup(zone(Optional.of("127.0.0.1"), port, 1));
  }

  public static Setup to(String host, int port) {
    return new Setup(zone(Optional.of(host), port, 1));
  }

  public static Setup byMx(int mxPort, int dnsPort) {
    return new Setup(zone(Optional.empty(), mxPort, 4)).dns(dnsPort);
  }

  public static ZoneConfig zone(Optional<String> host, int port, int connections) {
    return new ZoneConfig("default", connections, host, port);
  }

  public MessageMetadata metadata(String body) {
    return metadata(body.getBytes(StandardCharsets.UTF_8).length, System.nanoTime());
  }

  /** Returns the metadata of a message with a size and a birth time of {@link System#nanoTime}. */
  public MessageMetadata metadata(long bytes, long bornNanos) {
    return metadata("sender@from.example", bytes, bornNanos);
  }

  public MessageMetadata metadata(String sender, long bytes, long bornNanos) {
    return new MessageMetadata(
        sender,
        bytes,
        false,
        false,
        false,
        "client.example",
        "192.0.2.7",
        "host.example",
        "ESMTPSA",
        "submission",
        "TLSv1.3 TLS_AES_128_GCM_SHA256",
        bornNanos);
  }

  /** Returns the claims of one message with the default body. */
  public List<Claim> message(String... recipients) {
    return message(metadata(BODY), BODY, recipients);
  }

  public List<Claim> message(MessageMetadata metadata, String body, String... recipients) {
    String id = String.format("%018x", ids.incrementAndGet());
    bodies.put(id, body.getBytes(StandardCharsets.UTF_8));
    List<Claim> claims = new ArrayList<>();
    for (int i = 0; i < recipients.length; i++) {
      String domain = recipients[i].substring(recipients[i].lastIndexOf('@') + 1);
      claims.add(
          Claims.fresh(
              id, i + 1, 7, "default", domain, recipients[i], metadata, 0, Optional.empty()));
    }
    return claims;
  }

  /** Offers one message and waits for all its outcomes, in the order of its recipients. */
  public List<Outcome> deliver(List<Claim> claims) throws InterruptedException {
    engine.offer(claims);
    return await(claims.size());
  }

  public Outcome deliverOne() throws InterruptedException {
    return deliver(message("rcpt@to.example")).getFirst();
  }

  public List<Outcome> await(int count) throws InterruptedException {
    List<Outcome> got = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Outcome outcome = outcomes.poll(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      assertThat(outcome).as("outcome %s of %s; so far %s", i + 1, count, got).isNotNull();
      got.add(outcome);
    }
    got.sort((a, b) -> Integer.compare(a.claim().seq(), b.claim().seq()));
    return got;
  }

  private MessageContentReader.OpenContent open(String id) throws IOException {
    byte[] whole = bodies.get(id);
    if (whole == null) {
      throw new IOException("no body of " + id);
    }
    return new MessageContentReader.OpenContent() {
      private int offset;

      @Override
      public byte[] next() {
        int end = Math.min(whole.length, offset + (1 << 20));
        byte[] chunk = Arrays.copyOfRange(whole, offset, end);
        offset = end;
        return chunk;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void close() {
    engine.close();
    assertThat(outcomes).as("unexpected outcomes").isEmpty();
  }

  /** Returns the same zone with other security. */
  public static ZoneConfig secured(ZoneConfig zone, ZoneSecurity security) {
    return new ZoneConfig(
        zone.name(),
        zone.connections(),
        zone.hosts(),
        zone.port(),
        zone.routing(),
        zone.pool(),
        zone.rate(),
        zone.receivers(),
        security,
        zone.identity(),
        zone.dailyLimit());
  }
}
