package io.mailraft.torture;

import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.Application;
import io.mailraft.torture.check.CatchUpCheck;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.SickNodeCheck;
import io.mailraft.torture.check.Violations;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Observer of the cluster during a sickness: sends probes to all nodes, and reads their status. */
final class SicknessObserver {
  private static final long INTERVAL_MILLIS = 1_000;

  private final LocalCluster cluster;
  private final Application application;
  private final Violations violations;
  private final Consumer<String> log;

  /**
   * @param log receives the measured times
   */
  SicknessObserver(
      LocalCluster cluster, Application application, Violations violations, Consumer<String> log) {
    this.cluster = cluster;
    this.application = application;
    this.violations = violations;
    this.log = log;
  }

  /** Checks I14 for the duration of a fault that has just been injected. */
  void observe(FaultInjection injection, FaultInjector injector, List<NodeProcess> targets)
      throws Exception {
    FaultKind fault = injection.fault();
    Set<String> suspects = targets.stream().map(NodeProcess::id).collect(Collectors.toSet());
    List<NodeProcess> members = cluster.nodes();
    SickNodeCheck check =
        new SickNodeCheck(
            fault.label(),
            fault.reportedCause(),
            members.stream().map(NodeProcess::id).toList(),
            suspects,
            fault.leaveMax(),
            System.nanoTime());
    if (fault.affectsPeers()) {
      // At first, the nodes cannot know which end of a connection has the fault.
      check.allowReportsOfOthers(fault.leaveMax());
    }
    application.setProbing(true);
    // Each sample has its own thread, because a sick node can answer late or never.
    ExecutorService samples = Executors.newVirtualThreadPerTaskExecutor();
    try {
      boolean checksRate = fault == FaultKind.FAR_APART;
      if (checksRate) {
        application.fillThrottle(Duration.ofMillis(injection.millis()));
      }
      sample(members, suspects, fault, check, samples, injection.millis() / 2);
      injector.onHalfTime(targets);
      long halfTimeNanos = System.nanoTime();
      sample(members, suspects, fault, check, samples, injection.millis() / 2);
      if (checksRate) {
        log.accept(
            "rate of the throttle: %d %%".formatted(application.checkRateSince(halfTimeNanos)));
      }
      SickNodeCheck.Result result = check.result(System.nanoTime());
      log.accept("measured during %s: %s".formatted(fault.label(), result.measurements()));
      for (CheckFailure finding : result.findings()) {
        violations.add(finding.check(), finding.text());
      }
    } finally {
      samples.shutdownNow();
      application.setProbing(false);
    }
  }

  private void sample(
      List<NodeProcess> members,
      Set<String> suspects,
      FaultKind fault,
      SickNodeCheck check,
      ExecutorService samples,
      long millis)
      throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (System.nanoTime() - end < 0) {
      for (NodeProcess node : members) {
        boolean suspect = suspects.contains(node.id());
        samples.execute(() -> sample(node, suspect, fault, check));
      }
      TortureRun.sleep(INTERVAL_MILLIS);
    }
  }

  private void sample(NodeProcess node, boolean suspect, FaultKind fault, SickNodeCheck check) {
    try {
      boolean ready = suspect && cluster.httpStatus(node, "/readyz") == 200;
      MailKind withSource =
          fault == FaultKind.PROXY_DROPPED ? MailKind.PROXIED_PROBE : MailKind.POOLED_PROBE;
      MailKind kind = ThreadLocalRandom.current().nextBoolean() ? MailKind.PROBE : withSource;
      // A request is refused if its idempotency key belongs to a shard that is out.
      application.probe(node, kind, ready, fault != FaultKind.SHARD_OUT, check::onProbe);
      if (!suspect) {
        status(node).ifPresent(status -> check.onStatus(status, System.nanoTime()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<StatusResponse> status(NodeProcess node) {
    try {
      return Optional.of(cluster.status(node));
    } catch (UnreachableException e) {
      return Optional.empty(); // The callers ask again.
    }
  }

  /**
   * Waits until all replicas have caught up, and no member reports a sick node. Returns a finding
   * after the timeout.
   */
  List<CheckFailure> awaitHealthy(Duration timeout) throws InterruptedException {
    CatchUpCheck catchUp = new CatchUpCheck();
    List<String> problems = new ArrayList<>();
    try {
      Await.until(
          timeout,
          "no node is sick or behind",
          () -> {
            problems.clear();
            problems.addAll(problems(catchUp));
            return problems.isEmpty();
          });
      return List.of();
    } catch (TimeoutException e) {
      return List.of(new CheckFailure(Check.HEALTHY, e.getMessage() + ": " + problems));
    }
  }

  private List<String> problems(CatchUpCheck catchUp) {
    long requestedNanos = System.nanoTime();
    List<String> problems = new ArrayList<>();
    Map<String, StatusResponse> statuses = new TreeMap<>();
    for (NodeProcess member : cluster.nodes()) {
      status(member)
          .ifPresentOrElse(
              status -> statuses.put(member.id(), status),
              () -> problems.add(member.id() + " does not answer"));
    }
    statuses.forEach((member, status) -> problems.addAll(reports(member, status)));
    problems.addAll(catchUp.lagging(statuses, requestedNanos));
    return problems;
  }

  private static List<String> reports(String member, StatusResponse status) {
    return status.getNodesList().stream()
        .filter(node -> node.getFaultsCount() > 0)
        .map(node -> member + " reports " + node.getName() + " with " + node.getFaultsList())
        .toList();
  }
}
