package io.mailraft.torture;

import io.mailraft.api.admin.ListMembersRequest;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Joins, removals and drains of nodes, with the commands that operators use.
 *
 * <p>A fault begins a change. The recovery of the cluster completes it, because the change can need
 * nodes that another fault has stopped. Like an operator, this class repeats a command that fails.
 */
final class MembershipChanges {
  private static final Duration COMMAND_MAX = Duration.ofMinutes(3);
  private static final Duration CALL_MAX = Duration.ofSeconds(5);

  /** An orderly stop takes less than ten seconds; the rest is for a machine that is busy. */
  private static final Duration STOP_MAX = Duration.ofSeconds(20);

  private static final long RETRY_MILLIS = 200;

  /** Time for which a command waits. The recovery runs the command again. */
  private static final String COMMAND_WAIT = "10s";

  /** One step of a change. It can be repeated. */
  @FunctionalInterface
  private interface Step {
    /** Returns why the step is not complete; empty if it is. */
    Optional<String> attempt(NodeProcess node) throws IOException, InterruptedException;
  }

  /** Result of a command. */
  record Result(int exitStatus, String output) {}

  private final LocalCluster cluster;
  private final OutcomeLedger ledger;
  private final NodeBuilds builds;
  private final Duration timeout;
  private final Consumer<String> log;
  private final AtomicInteger commands = new AtomicInteger();

  /** Steps that are not complete, by the name of the node. */
  private final Map<String, Deque<Step>> open = new ConcurrentHashMap<>();

  /** Nodes whose process was started after their join. Used by one thread for each node. */
  private final Set<String> started = ConcurrentHashMap.newKeySet();

  private final Set<CheckFailure> findings = ConcurrentHashMap.newKeySet();

  /**
   * @param timeout timeout of each change during the recovery
   * @param log receives a line for each step that fails or is complete
   */
  MembershipChanges(
      LocalCluster cluster,
      OutcomeLedger ledger,
      NodeBuilds builds,
      Duration timeout,
      Consumer<String> log) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.builds = builds;
    this.timeout = timeout;
    this.log = log;
  }

  /**
   * Begins the change of a node, and attempts its first step once. The last node with the older
   * build drains instead of leaving the cluster, because others could not return to this build.
   */
  void begin(FaultKind selected, NodeProcess node) throws IOException, InterruptedException {
    FaultKind fault =
        selected == FaultKind.REINSTALL && !builds.leave(node.id()) ? FaultKind.DRAIN : selected;
    Deque<Step> steps = new ArrayDeque<>(steps(fault));
    open.put(node.id(), steps);
    Optional<String> obstacle = steps.element().attempt(node);
    if (obstacle.isEmpty()) {
      steps.remove();
    } else {
      log.accept("%s not complete: node=%s %s".formatted(fault.label(), node.id(), obstacle.get()));
    }
  }

  private List<Step> steps(FaultKind fault) {
    return switch (fault) {
      case JOIN -> List.of(this::join, this::awaitActive);
      case REMOVE -> List.of(this::remove, this::checkStopped);
      case REINSTALL -> List.of(this::remove, this::checkStopped, this::join, this::awaitActive);
      case DRAIN -> List.of(this::drain, this::undrain);
      default -> throw new IllegalArgumentException("not a change of members: " + fault.label());
    };
  }

  /** Returns the names of the nodes whose change is not complete. */
  Set<String> changingNodes() {
    return Set.copyOf(open.keySet());
  }

  /**
   * Completes all changes. All nodes that do not change must be running.
   *
   * @return a finding for each change that is not complete after the timeout, and for each node
   *     that behaves unlike a removed or a new one
   */
  List<CheckFailure> complete() throws IOException, InterruptedException {
    for (Map.Entry<String, Deque<Step>> change : open.entrySet()) {
      complete(cluster.node(change.getKey()), change.getValue());
    }
    open.clear();
    List<CheckFailure> found = List.copyOf(findings);
    findings.clear();
    return found;
  }

  private void complete(NodeProcess node, Deque<Step> steps)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (!steps.isEmpty()) {
      Optional<String> obstacle = steps.element().attempt(node);
      if (obstacle.isEmpty()) {
        steps.remove();
      } else if (System.nanoTime() - end >= 0) {
        findings.add(
            new CheckFailure(
                Check.MEMBERS,
                "change of %s not complete after %d s: %s"
                    .formatted(node.id(), timeout.toSeconds(), obstacle.get())));
        return;
      } else {
        TortureRun.sleep(RETRY_MILLIS);
      }
    }
  }

  private Optional<String> join(NodeProcess node) throws IOException, InterruptedException {
    // The command writes this file last.
    if (!Files.exists(DataFaults.receivedSettings(node))) {
      NodeProcess member = member(node);
      Result token = run(member, Stream.of("node", "token"), member.serverOptions());
      if (token.exitStatus() != 0) {
        return failed("node token", token);
      }
      cluster.prepareJoin(node);
      Path tokenFile = node.configFile().resolveSibling(node.id() + ".join-token");
      Files.writeString(tokenFile, token.output());
      Result joined =
          run(
              node,
              Stream.of("node", "join", "--token-file", tokenFile.toString()),
              List.of(
                  "--address",
                  node.raft().getAddress().getHostAddress() + ":" + node.raft().getPort(),
                  "-c",
                  node.configFile().toString()));
      if (joined.exitStatus() != 0) {
        return failed("node join", joined);
      }
    }
    ledger.nodeJoined(node.id());
    node.start();
    started.add(node.id());
    log.accept("node joins: node=" + node.id());
    return Optional.empty();
  }

  /** Waits until the node is a voter in all groups. */
  private Optional<String> awaitActive(NodeProcess node) throws InterruptedException {
    Optional<CheckFailure> exited = ExitCodes.unexpected(node, Set.of());
    if (exited.isPresent()) {
      findings.add(exited.get());
      return Optional.empty();
    }
    try (AdminClient client = member(node).adminClient()) {
      Optional<io.mailraft.api.admin.Member> listed =
          client
              .call(
                  NodesGrpc.getListMembersMethod(),
                  ListMembersRequest.getDefaultInstance(),
                  CALL_MAX)
              .getMembersList()
              .stream()
              .filter(member -> member.getName().equals(node.id()))
              .findFirst();
      if (listed.filter(member -> member.getState() == MemberState.MEMBER_ACTIVE).isEmpty()) {
        return Optional.of("it is no active member: " + listed);
      }
    } catch (AdminException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
    cluster.addMember(node);
    builds.joined(node.id());
    log.accept("node has joined: node=" + node.id());
    return Optional.empty();
  }

  private Optional<String> remove(NodeProcess node) throws IOException, InterruptedException {
    Optional<String> obstacle = nodeCommand(node, "remove", List.of("--wait", COMMAND_WAIT));
    if (obstacle.isEmpty()) {
      ledger.nodeRemoved(node.id(), System.nanoTime());
      cluster.removeMember(node);
      log.accept("node has left: node=" + node.id());
    }
    return obstacle;
  }

  /** Checks that a removed node has stopped, and refuses to start. Then deletes its data. */
  private Optional<String> checkStopped(NodeProcess node) throws IOException, InterruptedException {
    awaitExit(node, ExitCodes.CLEAN_STOP, STOP_MAX, "after its removal");
    node.start();
    awaitExit(node, ExitCodes.INVALID_SETTINGS, timeout, "when it was started after its removal");
    DataFaults.empty(node.dataDirectory());
    return Optional.empty();
  }

  private void awaitExit(NodeProcess node, int expected, Duration waitMax, String when)
      throws InterruptedException {
    String result;
    try {
      int exitCode = node.awaitExit(waitMax);
      result = exitCode == expected ? "" : "exited with status " + exitCode;
    } catch (TimeoutException e) {
      node.kill();
      result = "did not exit";
    }
    if (!result.isEmpty()) {
      findings.add(
          new CheckFailure(
              Check.MEMBERS,
              "%s %s %s; expected status %d; see %s"
                  .formatted(node.id(), result, when, expected, node.errorLog())));
    }
  }

  private Optional<String> drain(NodeProcess node) throws IOException, InterruptedException {
    return nodeCommand(node, "drain", List.of("--reason", "torture test", "--wait", COMMAND_WAIT));
  }

  /**
   * Drains a node that is about to be restarted. Returns false if the node has not drained, because
   * another fault prevents it or takes too long.
   */
  boolean drainUntilRestart(NodeProcess node) throws IOException, InterruptedException {
    Optional<String> obstacle =
        nodeCommand(
            node,
            "drain",
            List.of("--reason", "rolling upgrade", "--until-restart", "--wait", COMMAND_WAIT));
    obstacle.ifPresent(
        text -> log.accept("node not drained before its restart: node=" + node.id() + " " + text));
    return obstacle.isEmpty();
  }

  private Optional<String> undrain(NodeProcess node) throws IOException, InterruptedException {
    return nodeCommand(node, "undrain", List.of());
  }

  /** Runs a command for a node on another member. */
  private Optional<String> nodeCommand(NodeProcess node, String command, List<String> options)
      throws IOException, InterruptedException {
    NodeProcess member = member(node);
    List<String> all = new ArrayList<>(member.serverOptions());
    all.addAll(options);
    Result result = run(member, Stream.of("node", command, node.id()), all);
    return result.exitStatus() == 0 ? Optional.empty() : failed("node " + command, result);
  }

  private static Optional<String> failed(String command, Result result) {
    return Optional.of(
        "%s: status %d: %s".formatted(command, result.exitStatus(), result.output()));
  }

  /** Returns a running member other than this node. Each call returns the next one. */
  private NodeProcess member(NodeProcess node) {
    List<NodeProcess> others =
        cluster.nodes().stream().filter(other -> !other.id().equals(node.id())).toList();
    List<NodeProcess> running = others.stream().filter(NodeProcess::isRunning).toList();
    List<NodeProcess> candidates = running.isEmpty() ? others : running;
    return candidates.get(Math.floorMod(commands.getAndIncrement(), candidates.size()));
  }

  /** Runs a command on the machine of a node, and returns its output. */
  static Result run(NodeProcess node, Stream<String> command, List<String> options)
      throws IOException, InterruptedException {
    ProcessBuilder builder =
        node.operate(Stream.concat(command, options.stream()).toArray(String[]::new));
    // In tests, nodes run without the classes of these commands.
    builder
        .environment()
        .computeIfPresent("MAILRAFT_CLASSPATH", (_, _) -> System.getProperty("java.class.path"));
    Path output = Files.createTempFile("mailraft-command-", ".out");
    try {
      Process process =
          builder
              .redirectOutput(output.toFile())
              .redirectError(ProcessBuilder.Redirect.appendTo(node.errorLog().toFile()))
              .start();
      if (!process.waitFor(COMMAND_MAX.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
      return new Result(process.exitValue(), Files.readString(output).strip());
    } finally {
      Files.delete(output);
    }
  }
}
