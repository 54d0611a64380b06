package io.mailraft.ops.cluster;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * The Internet of the demo, on loopback: a name server, and a proxy that leads connections to all
 * MX hosts into one sink. Nodes would refuse MX hosts on loopback, so these have example addresses.
 */
final class DemoReceivers implements AutoCloseable {
  /** Start of the local part of recipients that do not exist. */
  static final String UNKNOWN = "moved";

  /** Start of the local part of recipients whose mail waits. */
  static final String FULL = "full";

  /** Start of the local part of recipients whose first attempt is deferred. */
  static final String GREYLISTED = "new";

  /** Signature, version and family of a header of the PROXY protocol 2. Its length follows. */
  private static final int PROXY_HEAD_BYTES = 14;

  private static final int BACKLOG = 100;

  private final FakeDnsServer dns = FakeDnsServer.start();
  private final ServerSocket proxy =
      new ServerSocket(0, BACKLOG, InetAddress.ofLiteral("127.0.0.1"));
  private volatile Optional<String> refusal = Optional.empty();
  private volatile BooleanSupplier delisted = () -> false;

  /** Open connections from the blocked source. */
  private final Set<Long> fromBlockedSource = ConcurrentHashMap.newKeySet();

  /** Recipients whose next attempt is accepted. */
  private final Set<String> greylisted = ConcurrentHashMap.newKeySet();

  private final SmtpSink sink =
      SmtpSink.start(SmtpSink.Options.of(_ -> {}).withScript(this::answer));

  DemoReceivers() throws IOException {
    for (int i = 0; i < SampleFigures.DOMAINS.size(); i++) {
      String domain = SampleFigures.DOMAINS.get(i).getKey();
      dns.mx(domain, 10, "mx." + domain).address("mx." + domain, "192.0.2." + (100 + i));
    }
    SampleFigures.POOLS.values().stream()
        .flatMap(List::stream)
        .forEach(source -> dns.address(name(source), source).ptr(source, name(source)));
    Thread.ofVirtual().name("demo-proxy").start(this::accept);
  }

  /** Returns the EHLO name of a source. */
  static String name(String source) {
    return "out" + source.substring(source.lastIndexOf('.') + 1) + ".example.com";
  }

  /** Returns the name server, to which records of senders can be added. */
  FakeDnsServer dns() {
    return dns;
  }

  int proxyPort() {
    return proxy.getLocalPort();
  }

  int sinkPort() {
    return sink.port();
  }

  /**
   * Makes {@link SampleFigures#BLOCKING_RECEIVER} refuse the mail of the blocked source with a
   * reply.
   */
  void beginRefusals(String reply) {
    refusal = Optional.of(reply);
  }

  /**
   * Makes that receiver accept mail again as soon as a condition holds. It is checked before each
   * refusal, on the thread of the SMTP session.
   */
  void endRefusalsWhen(BooleanSupplier condition) {
    delisted = condition;
  }

  private SinkAction answer(SessionPoint point) {
    if (point.stage() == SessionStage.EHLO
        && point.argument().equals(name(SampleFigures.BLOCKED_SOURCE))) {
      fromBlockedSource.add(point.connection());
    } else if (point.stage() == SessionStage.QUIT) {
      fromBlockedSource.remove(point.connection());
    }
    if (point.stage() != SessionStage.RCPT) {
      return SinkAction.PROCEED;
    }
    String recipient = point.argument();
    Optional<String> reply = refusal;
    if (reply.isPresent()
        && fromBlockedSource.contains(point.connection())
        && recipient.endsWith("@" + SampleFigures.BLOCKING_DOMAIN)) {
      if (!delisted.getAsBoolean()) {
        return SinkAction.reply(reply.get());
      }
      refusal = Optional.empty();
    }
    if (recipient.startsWith(UNKNOWN)) {
      return SinkAction.reply("550 5.1.1 <" + recipient + ">: No such user here");
    }
    if (recipient.startsWith(GREYLISTED) && !greylisted.remove(recipient)) {
      greylisted.add(recipient);
      return SinkAction.reply("450 4.2.0 <" + recipient + ">: Greylisted, try again later");
    }
    return recipient.startsWith(FULL)
        ? SinkAction.reply("452 4.2.2 Mailbox full")
        : SinkAction.PROCEED;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = proxy.accept();
        Thread.ofVirtual().start(() -> relay(client));
      }
    } catch (IOException _) {
      // The demo has ended.
    }
  }

  private void relay(Socket client) {
    try (client;
        Socket host = new Socket(proxy.getInetAddress(), sink.port())) {
      DataInputStream in = new DataInputStream(client.getInputStream());
      in.skipNBytes(PROXY_HEAD_BYTES);
      in.skipNBytes(in.readUnsignedShort());
      Thread.ofVirtual().start(() -> copy(host, client));
      copy(client, host);
    } catch (IOException _) {
      // The node has closed the connection.
    }
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // One side has closed the connection.
    }
  }

  @Override
  public void close() throws IOException {
    try (dns;
        sink) {
      proxy.close();
    }
  }
}
