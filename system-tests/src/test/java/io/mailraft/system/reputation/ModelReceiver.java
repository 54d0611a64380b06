package io.mailraft.system.reputation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * MX host on port 25 that accepts a daily number of messages from each source address. This
 * allowance depends on the history of the address. Thread-safe.
 *
 * <p>The host does not know the local part {@code gone*}. The owner of {@link #HOSTED_DOMAIN}
 * refuses each message with a text that looks like a blocklisting of the source.
 */
final class ModelReceiver implements AutoCloseable {
  static final String HOSTED_DOMAIN = "hosted.example";

  /** Result of a recipient. */
  enum Result {
    ACCEPTED,
    RATE_LIMITED,
    UNKNOWN,
    FALSE_BLOCK
  }

  /** Accepted message. */
  record Arrival(String source, String recipient, String header) {}

  /** Allowance of an address that has not sent mail before. */
  private static final int FIRST_ALLOWANCE = 60;

  private final double growth;
  private final Map<String, String> sourcesByName;
  private final SmtpSink sink;
  private final Map<String, Double> allowances = new HashMap<>();
  private final Map<String, Multiset<Result>> today = new HashMap<>();
  private final Map<String, Multiset<Result>> totals = new HashMap<>();
  private final Multiset<String> admitted = ConcurrentHashMultiset.create();
  private final Map<Long, String> connections = new HashMap<>();
  private final Map<Long, String> recipients = new HashMap<>();
  private final List<Arrival> arrivals = new ArrayList<>();

  /**
   * Starts the host.
   *
   * @param growth part by which a good day raises an allowance; 0.5 is 50 %
   * @param sourcesByName source addresses by their name in EHLO
   * @param established sources with a long history, whose allowance is never reached
   */
  ModelReceiver(
      String address, double growth, Map<String, String> sourcesByName, List<String> established)
      throws IOException {
    this.growth = growth;
    this.sourcesByName = sourcesByName;
    for (String source : sourcesByName.values()) {
      allowances.put(source, established.contains(source) ? 1e9 : FIRST_ALLOWANCE);
      today.put(source, ConcurrentHashMultiset.create());
      totals.put(source, ConcurrentHashMultiset.create());
    }
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(this::onMessage)
                .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), 25))
                .withScript(this::reply));
  }

  private synchronized SinkAction reply(SessionPoint point) {
    String source = connections.getOrDefault(point.connection(), "");
    switch (point.stage()) {
      case EHLO -> connections.put(point.connection(), sourcesByName.get(point.argument()));
      case RCPT -> {
        recipients.put(point.connection(), point.argument());
        if (admitted.count(source) >= allowance(source)) {
          count(source, Result.RATE_LIMITED);
          return SinkAction.reply(
              "451 4.7.28 Unusual rate of mail from " + source + ", rate limited");
        } else if (point.argument().startsWith("gone")) {
          count(source, Result.UNKNOWN);
          return SinkAction.reply("550 5.1.1 No such user");
        }
        admitted.add(source);
      }
      case DOT -> {
        if (recipients.getOrDefault(point.connection(), "").endsWith("@" + HOSTED_DOMAIN)) {
          count(source, Result.FALSE_BLOCK);
          return SinkAction.reply(
              "550 5.7.1 Client host " + source + " blocked using zen.spamhaus.org");
        }
      }
      default -> {}
    }
    return SinkAction.PROCEED;
  }

  private synchronized void onMessage(SmtpSink.Received message) {
    String source = message.peer().getAddress().getHostAddress();
    String content = new String(message.content(), ISO_8859_1);
    for (String recipient : message.recipients()) {
      count(source, Result.ACCEPTED);
      arrivals.add(
          new Arrival(source, recipient, content.substring(0, content.indexOf("\r\n\r\n") + 2)));
    }
  }

  private void count(String source, Result result) {
    today.get(source).add(result);
    totals.get(source).add(result);
  }

  /**
   * Ends a day. An allowance grows if the address has used a third of it. A day on which the
   * address exceeded the allowance earns a quarter of this growth, and a day on which a fifth of
   * its recipients were unknown earns nothing.
   */
  synchronized void endDay() {
    for (String source : sourcesByName.values()) {
      int accepted = today(source, Result.ACCEPTED);
      if (accepted * 3 >= allowance(source) && today(source, Result.UNKNOWN) * 4 < accepted) {
        double earned = today(source, Result.RATE_LIMITED) > 0 ? growth / 4 : growth;
        allowances.merge(source, 1 + earned, (allowance, factor) -> allowance * factor);
      }
      today.get(source).clear();
    }
    admitted.clear();
  }

  /** Returns the number of messages that the source may send today. */
  synchronized int allowance(String source) {
    return allowances.get(source).intValue();
  }

  synchronized int today(String source, Result result) {
    return today.get(source).count(result);
  }

  synchronized int total(String source, Result result) {
    return totals.get(source).count(result);
  }

  /** Returns the number of all results so far. */
  synchronized int results() {
    return totals.values().stream().mapToInt(Multiset::size).sum();
  }

  /** Returns the messages that have arrived since the last call. */
  synchronized List<Arrival> takeArrivals() {
    List<Arrival> taken = List.copyOf(arrivals);
    arrivals.clear();
    return taken;
  }

  @Override
  public void close() throws IOException {
    sink.close();
  }
}
