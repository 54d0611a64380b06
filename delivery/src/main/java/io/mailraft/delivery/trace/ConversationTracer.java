package io.mailraft.delivery.trace;

import io.mailraft.delivery.trace.TracedLine.Direction;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Running traces of SMTP conversations. Thread-safe. A connection joins the traces of its host when
 * it is open, and again with each transaction.
 *
 * <p>A trace that nobody reads ends by itself, so no command is needed to end it.
 */
public final class ConversationTracer {
  private static final int TRACES_MAX = 10;
  private static final String HANDLER = "trace";

  private final InstantSource clock;
  private volatile Map<Long, ConversationTrace> traces = Map.of();

  /**
   * @param clock wall clock, for the times of lines
   */
  public ConversationTracer(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Lines of a trace.
   *
   * @param over whether all conversations of the trace have ended
   */
  public record Lines(List<TracedLine> lines, boolean over) {
    public Lines {
      lines = List.copyOf(lines);
    }
  }

  /**
   * Returns the lines of a trace since the last call. The first call starts the trace. The trace
   * ends ten seconds after the last call.
   *
   * @param id number that the caller has chosen
   * @param hosts names of hosts, patterns like {@code *.example.net}, and addresses
   * @throws IllegalStateException if too many traces are running
   */
  public synchronized Lines read(long id, Set<String> hosts, int conversations) {
    ConversationTrace trace = traces.get(id);
    if (trace == null) {
      Map<Long, ConversationTrace> running = withoutAbandoned();
      if (running.size() >= TRACES_MAX) {
        throw new IllegalStateException(TRACES_MAX + " traces are running on this node already");
      }
      trace = new ConversationTrace(hosts, conversations, clock);
      running.put(id, trace);
      traces = Map.copyOf(running);
    }
    // In this order: what is added after the check is returned by the next call.
    boolean over = trace.isOver();
    return new Lines(trace.take(), over);
  }

  private Map<Long, ConversationTrace> withoutAbandoned() {
    Map<Long, ConversationTrace> running = new HashMap<>(traces);
    running.values().removeIf(ConversationTrace::isAbandoned);
    return running;
  }

  private synchronized void removeAbandoned() {
    traces = Map.copyOf(withoutAbandoned());
  }

  private List<ConversationTrace> of(String hostName, InetSocketAddress remote) {
    List<ConversationTrace> matching = new ArrayList<>();
    String address = remote.getAddress().getHostAddress();
    for (ConversationTrace trace : traces.values()) {
      if (trace.isAbandoned()) {
        removeAbandoned();
      } else if (trace.includes(hostName, address)) {
        matching.add(trace);
      }
    }
    return matching;
  }

  /**
   * Lets the traces of a host follow a connection. Called on the event loop.
   *
   * @param reader handler that gets the replies
   * @param state what a trace that joins now has missed
   */
  public void join(
      Channel channel,
      ChannelHandler reader,
      String hostName,
      InetSocketAddress remote,
      String source,
      String state) {
    if (traces.isEmpty()) {
      return;
    }
    for (ConversationTrace trace : of(hostName, remote)) {
      TraceHandler known = (TraceHandler) channel.pipeline().get(HANDLER);
      if (known == null || !known.follows(trace)) {
        trace
            .begin(text(hostName, remote), source)
            .ifPresent(conversation -> {
              conversation.add(Direction.INFO, state);
              handler(channel, reader).add(conversation);
            });
      }
    }
  }

  private static TraceHandler handler(Channel channel, ChannelHandler reader) {
    if (channel.pipeline().get(HANDLER) instanceof TraceHandler known) {
      return known;
    }
    TraceHandler added = new TraceHandler();
    ChannelHandlerContext context = channel.pipeline().context(reader);
    if (context != null) { // Otherwise the connection is being closed.
      channel.pipeline().addBefore(context.name(), HANDLER, added);
    }
    return added;
  }

  /** Adds an event to the traces of a connection, if it has any. Called on the event loop. */
  public void note(Channel channel, String text) {
    if (!traces.isEmpty() && channel.pipeline().get(HANDLER) instanceof TraceHandler handler) {
      handler.record(Direction.INFO, text);
    }
  }

  /** Adds a conversation that has ended before the host could answer. */
  public void onConnectFailed(String hostName, InetSocketAddress remote, String reason) {
    if (!traces.isEmpty()) {
      of(hostName, remote)
          .forEach(trace ->
              trace
                  .begin(text(hostName, remote), "")
                  .ifPresent(conversation -> conversation.end(reason)));
    }
  }

  private static String text(String hostName, InetSocketAddress remote) {
    return hostName + " [" + remote.getAddress().getHostAddress() + "]";
  }
}
