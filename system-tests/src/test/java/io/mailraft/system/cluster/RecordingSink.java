package io.mailraft.system.cluster;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * SMTP sink that records the source address, HELO name and time of each delivery. Its script can be
 * replaced.
 */
public final class RecordingSink implements AutoCloseable {
  private final ConcurrentLinkedQueue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
  private final Map<Long, String> names = new ConcurrentHashMap<>();
  private final AtomicInteger mostConnections = new AtomicInteger();
  private final AtomicInteger refusals = new AtomicInteger();
  private final SmtpSink sink;
  private volatile SinkScript script;

  /**
   * Accepted delivery.
   *
   * @param source source address of the connection
   * @param helo HELO name of the client
   * @param atNanos time of arrival by {@link System#nanoTime}
   */
  public record Arrival(String source, String helo, String recipient, long atNanos) {
    String domain() {
      return recipient.substring(recipient.indexOf('@') + 1);
    }
  }

  private RecordingSink(InetSocketAddress listen, SinkScript script) throws IOException {
    this.script = script;
    this.sink =
        SmtpSink.start(
            SmtpSink.Options.of(this::recordArrival)
                .withListen(listen)
                .withScript(this::at)
                .withKeep(SmtpSink.Keep.COUNT));
  }

  /** Starts a sink on a free port of this address. */
  public static RecordingSink on(String address, SinkScript script) throws IOException {
    return new RecordingSink(new InetSocketAddress(InetAddress.ofLiteral(address), 0), script);
  }

  /** Starts a sink on a free port of 127.0.0.1. */
  public static RecordingSink start(SinkScript script) throws IOException {
    return on("127.0.0.1", script);
  }

  private void recordArrival(SmtpSink.Received received) {
    for (String recipient : received.recipients()) {
      arrivals.add(
          new Arrival(
              received.peer().getAddress().getHostAddress(),
              received.helo(),
              recipient,
              System.nanoTime()));
    }
  }

  private SinkAction at(SessionPoint point) {
    if (point.stage() == SessionStage.EHLO) {
      names.put(point.connection(), point.argument());
    }
    mostConnections.accumulateAndGet(point.openConnections(), Math::max);
    SinkAction action = script.at(point);
    if (!(action instanceof SinkAction.Proceed)) {
      refusals.incrementAndGet();
    }
    return action;
  }

  public int port() {
    return sink.port();
  }

  /** Replaces the script. */
  public void script(SinkScript other) {
    script = other;
  }

  /** Returns the EHLO name of the client; empty before EHLO. */
  public String name(SessionPoint point) {
    return names.getOrDefault(point.connection(), "");
  }

  /** Returns the number of connections so far. */
  public long connections() {
    return sink.connections();
  }

  public int mostConnections() {
    return mostConnections.get();
  }

  /** Returns how often the script selected another action than PROCEED. */
  public int refusals() {
    return refusals.get();
  }

  /** Returns the deliveries to a domain in the order of their arrival. */
  public List<Arrival> arrivals(String domain) {
    return arrivals.stream().filter(arrival -> arrival.domain().equals(domain)).toList();
  }

  public int arrived(String domain) {
    return arrivals(domain).size();
  }

  /** Returns the number of deliveries to a domain by source address. */
  public Map<String, Long> sources(String domain) {
    return arrivals(domain).stream()
        .collect(Collectors.groupingBy(Arrival::source, Collectors.counting()));
  }

  @Override
  public void close() throws IOException {
    sink.close();
  }
}
