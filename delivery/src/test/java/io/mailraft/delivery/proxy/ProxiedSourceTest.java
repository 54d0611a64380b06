package io.mailraft.delivery.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.SourceProxy;
import io.mailraft.config.zone.SourceProxy.Protocol;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.delivery.trace.TracedLine;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.TestCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.testkit.ProxyProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Sources whose addresses belong to real proxies. */
@Needs({Prerequisite.HAPROXY, Prerequisite.SOCKS_PROXIES})
class ProxiedSourceTest {
  private static final String PROXIED = "127.0.0.31";
  private static final String LOCAL = "127.0.0.12";
  private static final String CLIENTS = "127.0.0.0/24";

  @TempDir private Path directory;
  private final List<Received> received = new CopyOnWriteArrayList<>();

  private ProxyProcess start(Protocol protocol, String source, int hostPort) throws Exception {
    return protocol == Protocol.SOCKS5
        ? ProxyProcess.dante(directory, source, hostPort)
        : ProxyProcess.haproxy(
            directory, source.equals("::1") ? PROXIED : source, hostPort, CLIENTS);
  }

  private static PoolSource source(String address, Protocol protocol, String server) {
    return source(address, new SourceProxy(protocol, HostPort.parse(server), Optional.empty()));
  }

  /** Returns a source that is selected before the others of its pool. */
  private static PoolSource source(String address, SourceProxy proxy) {
    return new PoolSource(
        address,
        Optional.of("proxied.example"),
        Integer.MAX_VALUE,
        Optional.empty(),
        Optional.empty(),
        Optional.of(proxy));
  }

  private static PoolSource local() {
    return new PoolSource(
        InetAddress.ofLiteral(LOCAL).getHostAddress(),
        Optional.empty(),
        1,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private SmtpSink.Options sink() {
    return SmtpSink.Options.of(received::add);
  }

  private SmtpSink.Options sink(String address, int port) {
    return sink().withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port));
  }

  /** Delivers a message, and returns the address that the receiver has seen. */
  private String deliver(Rig rig) throws InterruptedException {
    Outcome outcome = rig.deliverOne();
    assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
    String peer = received.getLast().peer().getAddress().getHostAddress();
    assertThat(((Outcome.Delivered) outcome).source()).isEqualTo(peer);
    return peer;
  }

  private static void assertReturned(Outcome outcome, String reason) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.Returned.class, returned -> assertThat(returned.reply()).contains(reason));
  }

  private static void assertReceiverNotBlamed(Rig rig) {
    assertThat(rig.refusals).isEmpty();
    assertThat(rig.engine.sites("default"))
        .noneMatch(site -> site.phase() instanceof SiteStatus.BackingOff);
  }

  private static void awaitRecovery(Rig rig) throws Exception {
    Await.until(
        Rig.TIMEOUT,
        "the proxy works again",
        () -> rig.engine.proxyFault().isEmpty() && rig.recordedDemand.wants("default") > 0);
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_a_failed_proxy_is_reported_without_any_mail() throws Exception {
    try (Socket closed = new Socket()) {
      closed.bind(SmtpSink.loopback(0));
      String server = "127.0.0.1:" + closed.getLocalPort();
      try (Rig rig = Rig.to(25).pool(source(PROXIED, Protocol.SOCKS5, server)).start()) {
        Await.until(Rig.TIMEOUT, "fault of the proxy", () -> rig.engine.proxyFault().isPresent());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "SOCKS5,127.0.0.31,127.0.0.21",
    "HAPROXY,127.0.0.31,127.0.0.21",
    "SOCKS5,::1,::1",
    "HAPROXY,::1,::1"
  })
  void mail_leaves_from_the_address_of_the_proxy_with_starttls(
      Protocol protocol, String address, String host) throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink =
            SmtpSink.start(sink(host, 0).withTls(TestCertificate.selfSigned("mx.example")));
        ProxyProcess proxy = start(protocol, address, sink.port());
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .pool(source(address, protocol, "proxy.example:" + proxy.port()))
                .start()) {
      dns.mx("to.example", 10, "mx.to.example")
          .address("mx.to.example", host)
          .address("proxy.example", "127.0.0.1");
      var _ = rig.engine.tracer().read(1, Set.of("mx.to.example"), 1);
      assertThat(deliver(rig)).isEqualTo(InetAddress.ofLiteral(address).getHostAddress());
      assertThat(received.getLast().secure()).isTrue();
      assertThat(received.getLast().helo()).isEqualTo("proxied.example");
      assertThat(rig.engine.tracer().read(1, Set.of("mx.to.example"), 1).lines())
          .extracting(TracedLine::text)
          .anyMatch(text -> text.startsWith("connected through") && text.contains("proxy.example"))
          .anyMatch(text -> text.startsWith("220"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void implicit_tls_begins_behind_the_proxy(Protocol protocol) throws Exception {
    ZoneSecurity security =
        new ZoneSecurity(
            Optional.of(TlsLevel.REQUIRE),
            true,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    try (SmtpSink sink =
            SmtpSink.start(sink().withImplicitTls(TestCertificate.selfSigned("mx.example")));
        ProxyProcess proxy = start(protocol, PROXIED, sink.port());
        Rig rig =
            Rig.to(sink.port())
                .pool(source(PROXIED, protocol, proxy.server()))
                .security(security)
                .start()) {
      assertThat(deliver(rig)).isEqualTo(PROXIED);
      assertThat(received.getLast().secure()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_host_that_refuses_the_connection_does_not_count_against_the_proxy(Protocol protocol)
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = SmtpSink.start(sink("127.0.0.21", 0));
        ProxyProcess proxy = start(protocol, PROXIED, sink.port());
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .pool(source(PROXIED, protocol, proxy.server()))
                .start()) {
      dns.address("down.example", "127.0.0.22")
          .address("also-down.example", "127.0.0.23")
          .address("up.example", "127.0.0.21");
      dns.mx("to.example", 10, "also-down.example").mx("to.example", 20, "up.example");
      assertThat(rig.deliver(rig.message("x@down.example")).getFirst())
          .isInstanceOfSatisfying(
              Outcome.Deferred.class,
              deferred -> {
                assertThat(deferred.reply()).contains("down.example", proxy.server());
                assertThat(deferred.host()).startsWith("down.example");
              });
      assertThat(rig.engine.proxyFault()).isEmpty();
      assertThat(deliver(rig)).isEqualTo(PROXIED);
    }
  }

  @Test
  void a_host_that_the_rules_of_the_proxy_forbid_is_not_blamed() throws Exception {
    try (SmtpSink sink = SmtpSink.start(sink());
        ProxyProcess proxy = start(Protocol.SOCKS5, PROXIED, 25);
        Rig rig =
            Rig.to(sink.port()).pool(source(PROXIED, Protocol.SOCKS5, proxy.server())).start()) {
      assertThat(rig.deliverOne())
          .isInstanceOfSatisfying(
              Outcome.Deferred.class,
              deferred -> {
                assertThat(deferred.reply()).contains(proxy.server() + " answers FORBIDDEN");
                assertThat(deferred.host()).isEmpty();
              });
      assertThat(rig.engine.proxyFault()).isEmpty();
    }
  }

  @Test
  void the_proxy_is_not_asked_for_a_host_in_a_refused_network() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = SmtpSink.start(sink("127.0.0.21", 0));
        ProxyProcess proxy = start(Protocol.SOCKS5, PROXIED, sink.port());
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .noLoopbackMx()
                .pool(source(PROXIED, Protocol.SOCKS5, proxy.server()))
                .start()) {
      dns.address("to.example", "127.0.0.21");
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Bounced.class);
      assertThat(sink.connections()).isZero();
    }
  }

  @ParameterizedTest
  @EnumSource
  @RunsAlone
  void i14_another_source_takes_the_mail_of_a_proxy_that_is_down(Protocol protocol)
      throws Exception {
    String server = "127.0.0.1:" + FreePorts.free(1).getFirst();
    try (SmtpSink sink = SmtpSink.start(sink());
        Rig rig = Rig.to(sink.port()).pool(source(PROXIED, protocol, server), local()).start()) {
      assertThat(deliver(rig)).isEqualTo(LOCAL);
      assertThat(rig.engine.proxyFault())
          .get()
          .asString()
          .endsWith(server + " has failed: Connection refused");
      assertReceiverNotBlamed(rig);
    }
  }

  @InTier(Tier.SICK_NODES)
  @ParameterizedTest
  @EnumSource
  void i14_mail_returns_to_the_queue_while_the_only_proxy_is_down(Protocol protocol)
      throws Exception {
    AtomicBoolean hangs = new AtomicBoolean(true);
    SinkScript script =
        point ->
            point.stage() == SessionStage.DATA && hangs.getAndSet(false)
                ? SinkAction.HANG
                : SinkAction.PROCEED;
    try (SmtpSink sink = SmtpSink.start(sink().withScript(script));
        ProxyProcess proxy = start(protocol, PROXIED, sink.port());
        Rig rig = Rig.to(sink.port()).pool(source(PROXIED, protocol, proxy.server())).start()) {
      rig.engine.offer(rig.message("rcpt@to.example"));
      Await.until(Rig.TIMEOUT, "the transaction is open", () -> !hangs.get());
      proxy.kill();
      assertReturned(rig.await(1).getFirst(), proxy.server() + " has failed");
      assertThat(rig.recordedDemand.wants("default")).isZero();
      assertReturned(rig.deliverOne(), proxy.server() + " has failed");
      proxy.restart();
      awaitRecovery(rig);
      assertThat(deliver(rig)).isEqualTo(PROXIED);
      assertReceiverNotBlamed(rig);
    }
  }

  @InTier(Tier.SICK_NODES)
  @ParameterizedTest
  @CsvSource({"SOCKS5,false", "SOCKS5,true", "HAPROXY,false", "HAPROXY,true"})
  @RunsAlone
  void i14_another_source_takes_the_mail_of_a_proxy_that_hangs(Protocol protocol, boolean connected)
      throws Exception {
    try (SmtpSink sink = SmtpSink.start(sink());
        ProxyProcess proxy = start(protocol, PROXIED, sink.port());
        Rig rig =
            Rig.to(sink.port())
                .timeout(Rig.TIMEOUT.multipliedBy(5))
                .pool(source(PROXIED, protocol, proxy.server()), local())
                .start()) {
      if (connected) {
        assertThat(deliver(rig)).isEqualTo(PROXIED);
      }
      proxy.freeze();
      long begin = System.nanoTime();
      if (connected) {
        assertReturned(rig.deliverOne(), "no answer within");
      }
      assertThat(deliver(rig)).isEqualTo(LOCAL);
      System.out.printf(
          "%s hangs: mail flows after %.1f s%n", protocol, (System.nanoTime() - begin) / 1e9);
      assertThat(rig.engine.proxyFault()).get().asString().contains(proxy.server());
      assertReceiverNotBlamed(rig);
      proxy.thaw();
      awaitRecovery(rig);
    }
  }

  @InTier(Tier.SICK_NODES)
  @Test
  void i6_a_sent_message_waits_for_its_reply_while_the_proxy_hangs() throws Exception {
    CompletableFuture<Void> atDot = new CompletableFuture<>();
    CompletableFuture<Void> frozen = new CompletableFuture<>();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.DOT) {
            atDot.complete(null);
            frozen.join();
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = SmtpSink.start(sink().withScript(script));
        ProxyProcess proxy = start(Protocol.HAPROXY, PROXIED, sink.port());
        Rig rig =
            Rig.to(sink.port())
                .timeout(Rig.TIMEOUT.multipliedBy(5))
                .pool(source(PROXIED, Protocol.HAPROXY, proxy.server()))
                .start()) {
      rig.engine.offer(rig.message("rcpt@to.example"));
      Await.until(Rig.TIMEOUT, "the message is sent", atDot::isDone);
      proxy.freeze();
      frozen.complete(null);
      Await.until(
          Rig.TIMEOUT, "the proxy has failed", () -> rig.recordedDemand.wants("default") == 0);
      proxy.thaw();
      assertThat(rig.await(1).getFirst()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @InTier(Tier.SICK_NODES)
  @ParameterizedTest
  @EnumSource
  void a_silent_host_does_not_count_against_the_proxy(Protocol protocol) throws Exception {
    try (SmtpSink sink = SmtpSink.start(sink().withScript(_ -> SinkAction.HANG));
        ProxyProcess proxy = start(protocol, PROXIED, sink.port());
        Rig rig =
            Rig.to(sink.port())
                .timeout(ProxyHandshake.STEP_TIMEOUT.multipliedBy(2))
                .pool(source(PROXIED, protocol, proxy.server()))
                .start()) {
      assertThat(rig.deliverOne())
          .isInstanceOfSatisfying(
              Outcome.Deferred.class,
              deferred -> assertThat(deferred.reply()).contains("timed out (awaiting greeting)"));
      assertThat(rig.engine.proxyFault()).isEmpty();
    }
  }

  @InTier(Tier.SICK_NODES)
  @Test
  void a_refused_login_counts_against_the_proxy_until_the_secret_is_right() throws Exception {
    AtomicReference<Optional<String>> secret = new AtomicReference<>(Optional.empty());
    TlsSettings plain = Rig.noAuthorities();
    TlsSettings withSecret =
        new TlsSettings(
            plain.authorities(),
            plain.stsPolicies(),
            plain.stsPort(),
            _ -> CompletableFuture.completedFuture(secret.get()));
    try (SmtpSink sink = SmtpSink.start(sink());
        ProxyProcess proxy = ProxyProcess.microsocks("127.0.0.1", PROXIED, "ann", "right-word");
        Rig rig =
            Rig.to(sink.port())
                .tls(withSecret)
                .pool(
                    source(
                        PROXIED,
                        new SourceProxy(
                            Protocol.SOCKS5,
                            HostPort.parse(proxy.server()),
                            Optional.of(new ZoneSecurity.Login("ann", "proxy")))))
                .start()) {
      assertReturned(rig.deliverOne(), "secret proxy is missing");
      secret.set(Optional.of("wrong-word"));
      Optional<String> refused =
          Optional.of("SOCKS5 proxy " + proxy.server() + " has failed: it refuses the login");
      Await.until(
          Rig.TIMEOUT, "the login is refused", () -> rig.engine.proxyFault().equals(refused));
      secret.set(Optional.of("right-word"));
      awaitRecovery(rig);
      assertThat(deliver(rig)).isEqualTo(PROXIED);
    }
  }

  @InTier(Tier.SICK_NODES)
  @Test
  void haproxy_that_does_not_admit_the_node_has_failed() throws Exception {
    try (SmtpSink sink = SmtpSink.start(sink());
        ProxyProcess proxy = ProxyProcess.haproxy(directory, PROXIED, sink.port(), "192.0.2.0/24");
        Rig rig =
            Rig.to(sink.port()).pool(source(PROXIED, Protocol.HAPROXY, proxy.server())).start()) {
      assertReturned(rig.deliverOne(), proxy.server() + " has failed");
      assertReceiverNotBlamed(rig);
    }
  }

  @Test
  void the_next_address_of_a_proxy_is_used_if_the_first_one_is_down() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = SmtpSink.start(sink("127.0.0.21", 0));
        ProxyProcess proxy = start(Protocol.SOCKS5, PROXIED, sink.port());
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .pool(source(PROXIED, Protocol.SOCKS5, "proxy.example:" + proxy.port()))
                .start()) {
      dns.address("to.example", "127.0.0.21")
          .address("proxy.example", "127.0.0.2")
          .address("proxy.example", "127.0.0.1");
      assertThat(deliver(rig)).isEqualTo(PROXIED);
    }
  }

  @Test
  void i13_a_server_that_is_no_proxy_is_not_read_to_its_end() throws Exception {
    try (SmtpSink endless = SmtpSink.start(sink().withScript(_ -> SinkAction.ENDLESS_REPLY));
        Rig rig =
            Rig.to(endless.port())
                .pool(source(PROXIED, Protocol.SOCKS5, "127.0.0.1:" + endless.port()))
                .start()) {
      assertReturned(rig.deliverOne(), "its answer does not follow the protocol");
    }
  }

  @Test
  void a_greeting_in_one_packet_with_the_answer_of_the_proxy_is_read() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        Rig rig =
            Rig.to(25)
                .pool(source(PROXIED, Protocol.SOCKS5, "127.0.0.1:" + server.getLocalPort()))
                .start()) {
      rig.engine.offer(rig.message("rcpt@to.example"));
      server.setSoTimeout((int) Rig.TIMEOUT.toMillis());
      try (Socket client = server.accept()) {
        answer(client, 3, "\5\0");
        answer(client, 10, "\5\0\0\1\0\0\0\0\0\0" + "554 No service\r\n");
        answer(client, "QUIT\r\n".length(), "221 Bye\r\n");
        assertThat(rig.await(1).getFirst())
            .isInstanceOfSatisfying(
                Outcome.Deferred.class,
                deferred -> assertThat(deferred.reply()).contains("No service"));
      }
    }
  }

  private static void answer(Socket client, int requestBytes, String answer) throws IOException {
    assertThat(client.getInputStream().readNBytes(requestBytes)).hasSize(requestBytes);
    client.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
  }
}
