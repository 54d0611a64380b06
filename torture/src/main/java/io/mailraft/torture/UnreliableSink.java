package io.mailraft.torture;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.torture.check.OutcomeLedger;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * SMTP sink of a run. It rejects mail, hangs and disconnects as {@link SinkBehaviour} decides, and
 * records every final outcome in the ledger. It identifies a message by the envelope sender {@code
 * s.ID@sender.example}.
 */
final class UnreliableSink implements SinkScript, AutoCloseable {
  static final int CONNECTIONS_MAX = 10_000;
  static final int ATTEMPTS_MAX = 100_000;
  private static final Duration SLOW = Duration.ofMillis(1_500);
  private static final String UNKNOWN = "";

  /** State of a connection. Only the thread of the connection uses it. */
  private static final class Connection {
    String helo = UNKNOWN;
    String id = UNKNOWN;
    boolean notification;
    final List<String> recipients = new ArrayList<>();
    boolean replies = true;
  }

  private final OutcomeLedger ledger;

  /**
   * Most recently used connections. The sink gets no event if a connection ends without QUIT, so
   * old entries are dropped. All nodes together have far fewer open connections.
   */
  private final Map<Long, Connection> connections = lruMap(CONNECTIONS_MAX);

  /**
   * Number of attempts by delivery or message, counted only if the behaviour depends on it. For
   * dropped entries the count restarts at 1.
   */
  private final Map<String, Integer> attempts = lruMap(ATTEMPTS_MAX);

  private final CountDownLatch closed = new CountDownLatch(1);
  private final SmtpSink sink;
  private volatile boolean busy;
  private volatile boolean slow;
  private volatile boolean temporaryFailuresEnded;

  private UnreliableSink(OutcomeLedger ledger, InetSocketAddress listen) throws IOException {
    this.ledger = ledger;
    this.sink =
        SmtpSink.start(SmtpSink.Options.of(this::received).withListen(listen).withScript(this));
  }

  /** Starts the sink. */
  static UnreliableSink start(OutcomeLedger ledger, InetSocketAddress listen) throws IOException {
    return new UnreliableSink(ledger, listen);
  }

  int port() {
    return sink.port();
  }

  /** Starts or stops rejecting all recipients with 451. */
  void busy(boolean enabled) {
    busy = enabled;
  }

  /** Starts or stops delaying all messages. */
  void slow(boolean enabled) {
    slow = enabled;
  }

  /** Ends all temporary failures and delays. Only permanent rejections continue. */
  void endTemporaryFailures() {
    temporaryFailuresEnded = true;
    busy = false;
    slow = false;
  }

  @Override
  public SinkAction at(SessionPoint point) {
    Connection connection =
        connections.computeIfAbsent(point.connection(), number -> new Connection());
    return switch (point.stage()) {
      case EHLO, HELO -> {
        connection.helo = point.argument();
        yield SinkAction.PROCEED;
      }
      case MAIL -> {
        connection.id = id(point.argument());
        connection.notification = point.argument().isEmpty();
        connection.recipients.clear();
        yield SinkAction.PROCEED;
      }
      case RCPT -> recipient(connection, point.argument());
      case DATA -> {
        delay(connection, slow && delaysReplyToData(point) ? SLOW : Duration.ZERO);
        yield SinkAction.PROCEED;
      }
      case CONTENT -> {
        Duration delayBeforeContent = SinkBehaviour.beforeContent(connection.id);
        delay(
            connection,
            !slow ? delayBeforeContent : delaysReplyToData(point) ? Duration.ZERO : SLOW);
        yield SinkAction.PROCEED;
      }
      case DOT -> dot(connection);
      case QUIT -> {
        connections.remove(point.connection());
        yield SinkAction.PROCEED;
      }
      case CONNECT, STARTTLS, AUTH, RSET -> SinkAction.PROCEED;
    };
  }

  private SinkAction recipient(Connection connection, String recipient) {
    if (busy) {
      // Not at MAIL: nodes pause a host for a minute if it rejects MAIL, and later faults would
      // then find no deliveries in progress.
      return SinkAction.reply("451 4.3.2 Too busy");
    }
    if (connection.notification) {
      return SinkAction.PROCEED;
    }
    SinkAction action =
        SinkBehaviour.recipient(
            connection.id, recipient, () -> countAttempt(connection.id + " " + recipient));
    if (isPermanentRejection(action)) {
      ledger.rejected(connection.id, recipient, connection.helo);
      return action;
    }
    if (temporaryFailuresEnded || !(action instanceof SinkAction.Reply)) {
      connection.recipients.add(recipient);
      return SinkAction.PROCEED;
    }
    return action;
  }

  private SinkAction dot(Connection connection) {
    if (connection.notification) {
      connection.replies = true;
      return SinkAction.PROCEED;
    }
    SinkAction action = SinkBehaviour.dot(connection.id, () -> countAttempt(connection.id));
    if (isPermanentRejection(action)) {
      connection.recipients.forEach(
          recipient -> ledger.rejected(connection.id, recipient, connection.helo));
      return action;
    }
    SinkAction applied = temporaryFailuresEnded ? SinkAction.PROCEED : action;
    connection.replies = !(applied instanceof SinkAction.TakeThenClose);
    return applied;
  }

  private void received(SmtpSink.Received received) {
    if (received.mailFrom().isEmpty()) {
      // A notification that bounces has no sender to notify, so the sink always accepts it.
      received.recipients().forEach(sender -> ledger.notified(id(sender), received.content()));
      return;
    }
    Connection connection = connections.getOrDefault(received.connection(), new Connection());
    ledger.delivered(received, connection.replies);
  }

  private int countAttempt(String key) {
    return attempts.merge(key, 1, Integer::sum);
  }

  /** Returns a thread-safe LRU map. */
  static <K, V> Map<K, V> lruMap(int maxEntries) {
    return Collections.synchronizedMap(
        new LinkedHashMap<>(16, 0.75f, true) {
          private static final long serialVersionUID = 1L;

          @Override
          protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > maxEntries;
          }
        });
  }

  /**
   * Returns whether a slow sink delays its reply to DATA on this connection, instead of delaying
   * reading the content. This is the case for every second connection. Before the reply to DATA,
   * the node has sent no content; while the sink delays reading, the node has usually sent all of
   * it.
   */
  private static boolean delaysReplyToData(SessionPoint point) {
    return point.connection() % 2 == 0;
  }

  private void delay(Connection connection, Duration wait) {
    try {
      if (!temporaryFailuresEnded
          && wait.isPositive()
          && closed.await(wait.toMillis(), TimeUnit.MILLISECONDS)) {
        connection.recipients.clear();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isPermanentRejection(SinkAction action) {
    return action instanceof SinkAction.Reply(String text) && text.startsWith("5");
  }

  private static String id(String path) {
    int at = path.indexOf('@');
    return path.startsWith("s.") && at > 2 ? path.substring(2, at) : UNKNOWN;
  }

  @Override
  public void close() throws IOException {
    closed.countDown();
    sink.close();
  }
}
