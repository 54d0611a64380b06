package io.mailraft.system.cluster;

import io.mailraft.api.admin.ZoneServer;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Cluster with the cluster document of a test. The nodes own the addresses 127.0.0.11 to
 * 127.0.0.19, three each. A sink records the source and time of each delivery.
 */
public final class ZoneRun implements AutoCloseable {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{18}");

  /**
   * Longest time from the start of a send until the sink reads its RCPT. Slots leave no room for
   * this delay: a node may use one at the last moment, and the next one on time. The delay includes
   * pauses of both processes, which also occur if a test runs alone.
   */
  private static final double ARRIVAL_DELAY_NANOS = 200e6;

  public final LocalCluster cluster;
  final SmtpSink sink;

  /** Times of the RCPT commands by recipient domain, from {@link System#nanoTime}. */
  public final Map<String, List<Long>> sends = new ConcurrentHashMap<>();

  /** Accepted messages. */
  public final ConcurrentLinkedQueue<SmtpSink.Received> taken = new ConcurrentLinkedQueue<>();

  public final AtomicInteger mostConnections = new AtomicInteger();

  /** Id of the last submitted message. */
  public String lastId = "";

  private ZoneRun(int nodes, String document, String settings, String shared) throws IOException {
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(taken::add)
                .withScript(this::recordRecipient)
                .withKeep(SmtpSink.Keep.COUNT));
    cluster =
        LocalCluster.create(LocalCluster.Options.of(nodes, sink.port()).withSettings(settings));
    for (NodeProcess node : cluster.nodes()) {
      int number = Integer.parseInt(node.id().substring(1));
      String addresses =
          IntStream.range(0, 3)
              .mapToObj(i -> "127.0.0." + (8 + 3 * number + i))
              .collect(Collectors.joining(", ", "", shared));
      String config =
          Files.readAllLines(node.configFile()).stream()
              .filter(line -> !line.startsWith("zones:"))
              .map(line -> line.replace("addresses: [127.0.0.1]", "addresses: [" + addresses + "]"))
              .collect(Collectors.joining("\n"));
      Files.writeString(node.configFile(), config + "\n" + fill(document));
    }
  }

  /**
   * Starts a cluster.
   *
   * @param document the cluster document, with {@code ${port}} for the sink's port
   */
  public static ZoneRun start(int nodes, String document) throws Exception {
    return start(nodes, document, ClusterRun.QUICK_RETRY, "");
  }

  /**
   * Starts a cluster.
   *
   * @param settings sections of every config file, including the section delivery
   * @param shared additional addresses of every node, each after a comma
   */
  public static ZoneRun start(int nodes, String document, String settings, String shared)
      throws Exception {
    ZoneRun run = new ZoneRun(nodes, document, settings, shared);
    try {
      run.cluster.startAll(ClusterRun.TIMEOUT);
    } catch (Exception e) {
      run.close();
      throw e;
    }
    return run;
  }

  /** Replaces {@code ${port}} in a document by the sink's port. */
  String fill(String document) {
    return document.replace("${port}", String.valueOf(sink.port()));
  }

  private SinkAction recordRecipient(SessionPoint point) {
    if (point.stage() == SessionStage.RCPT) {
      String domain = point.argument().substring(point.argument().indexOf('@') + 1);
      sends.computeIfAbsent(domain, name -> new CopyOnWriteArrayList<>()).add(System.nanoTime());
    }
    mostConnections.accumulateAndGet(point.openConnections(), Math::max);
    return SinkAction.PROCEED;
  }

  /** Submits a message to this number of recipients at a domain, and returns the reply. */
  public static String submit(
      SmtpClientSession session, String domain, int recipients, String... headers)
      throws IOException {
    List<String> to = IntStream.range(0, recipients).mapToObj(n -> "r" + n + "@" + domain).toList();
    String content =
        String.join("", List.of(headers).stream().map(header -> header + "\r\n").toList())
            + "From: <s@sender.example>\r\nSubject: zones\r\n\r\nHello\r\n";
    SmtpClientSession.Submitted end =
        session.submit(
            TestMessage.withContent(
                "z", "s@sender.example", to, content.getBytes(StandardCharsets.US_ASCII)));
    if (end instanceof SmtpClientSession.Submitted.Accepted(SmtpClientSession.Reply reply)) {
      return reply.text();
    }
    throw new IOException("not accepted: " + end);
  }

  /**
   * Submits this number of deliveries to a domain, with up to 50 recipients for each message, to
   * any running node.
   */
  public void queue(String domain, int deliveries, String... headers) throws IOException {
    queueAt(running(), domain, deliveries, headers);
  }

  /** Submits this number of deliveries to one node. */
  public void queueAt(NodeProcess node, String domain, int deliveries, String... headers)
      throws IOException {
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT)) {
      for (int left = deliveries; left > 0; left -= 50) {
        lastId = id(submit(session, domain, Math.min(50, left), headers));
      }
      session.quit();
    }
  }

  /** Returns whether a node reports the zone as unserved. */
  public boolean unserved(NodeProcess observer, String zone) {
    try {
      return cluster.status(observer).getZonesList().stream()
          .anyMatch(status -> status.getName().equals(zone) && status.getUnserved());
    } catch (UnreachableException e) {
      return false;
    }
  }

  /**
   * Returns the connection limit of each node for a zone, as one node reports it; empty if the node
   * is unreachable.
   */
  public Map<String, Integer> connections(NodeProcess observer, String zone) {
    try {
      return cluster.status(observer).getZonesList().stream()
          .filter(status -> status.getName().equals(zone))
          .flatMap(status -> status.getServersList().stream())
          .collect(Collectors.toMap(ZoneServer::getNode, ZoneServer::getConnections));
    } catch (UnreachableException e) {
      return Map.of();
    }
  }

  private static String id(String reply) {
    Matcher id = ID.matcher(reply);
    if (!id.find()) {
      throw new IllegalStateException("no id in " + reply);
    }
    return id.group();
  }

  /** Runs a command with the admin API of a node. */
  public CommandResult command(NodeProcess node, String... arguments) {
    return CommandResult.of(node, arguments);
  }

  /** Runs a command with the admin API of the first running node. */
  public CommandResult command(String... arguments) {
    return command(running(), arguments);
  }

  private NodeProcess running() {
    return cluster.nodes().stream().filter(NodeProcess::isRunning).findFirst().orElseThrow();
  }

  /** Applies a cluster document. */
  public CommandResult apply(String document, String... more) throws IOException {
    Path file = Files.writeString(cluster.directory().resolve("cluster.yaml"), fill(document));
    List<String> arguments = new ArrayList<>(List.of("config", "apply", "-f", file.toString()));
    arguments.addAll(List.of(more));
    return command(arguments.toArray(String[]::new));
  }

  /** Returns the output of {@code mailraft why} for a message. */
  public String why(String id) {
    return command("why", id).text();
  }

  public int arrived(String domain) {
    return sends.getOrDefault(domain, List.of()).size();
  }

  public List<InetAddress> sources() {
    return taken.stream().map(received -> received.peer().getAddress()).toList();
  }

  /**
   * Returns the maximum number of sends by which any window of W seconds exceeds rate x W + burst;
   * 0 or less if no window exceeds it. A window begins {@link #ARRIVAL_DELAY_NANOS} before its
   * first arrival.
   */
  public static double excess(List<Long> times, double perSecond, int burst) {
    double spacing = 1e9 / perSecond;
    double worst = Double.NEGATIVE_INFINITY;
    double due = Double.NEGATIVE_INFINITY;
    List<Long> sorted = new ArrayList<>(times);
    sorted.sort(null);
    for (long at : sorted) {
      worst = Math.max(worst, (due - (burst - 1) * spacing - (double) at) / spacing);
      due = Math.max(due, at - ARRIVAL_DELAY_NANOS) + spacing;
    }
    return worst;
  }

  @Override
  public void close() throws IOException {
    try (sink;
        cluster) {
      // Closes both, even if one fails.
    }
  }
}
