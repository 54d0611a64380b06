package io.mailraft.torture;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.DeliveryCountReport;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.check.FalseAlarmCheck;
import io.mailraft.torture.check.LeadershipMonitor;
import io.mailraft.torture.check.LeakCheck;
import io.mailraft.torture.check.LogCheck;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.ReplicaCheck;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.plan.LoadKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Run of one torture test: starts the cluster, the clients and the unreliable sink, injects the
 * faults of the plan, and runs the checks.
 */
final class TortureRun {
  private static final Duration START_MAX = Duration.ofMinutes(3);
  private static final Duration CLIENTS_MAX = Duration.ofSeconds(60);

  /** Shorter timeout after a finding, because possibly no node is left that accepts mail. */
  private static final Duration CLIENTS_MAX_AFTER_FINDING = Duration.ofSeconds(15);

  private static final int DELIVERIES_BEFORE_FAULTS = 100;
  private static final long PROBE_SEED_OFFSET = 0x5EED_0000_0000L;

  private final TortureOptions options;
  private final Consumer<String> out;
  private final TestBed testBed;
  private final DisruptionLog disruptions;
  private final OutcomeLedger ledger;
  private final LocalCluster cluster;
  private final LeadershipMonitor leadership;
  private final FaultRunner faultRunner;
  private final RoundRecovery recovery;
  private final LeakCheck leakCheck;
  private final FalseAlarmCheck falseAlarms;
  private final Optional<ApplicationRun> applicationRun;
  private final List<CheckFailure> findings = new ArrayList<>();
  private final Set<Check> loggedChecks = new HashSet<>();
  private final long startNanos = System.nanoTime();
  private int completedRounds;
  private double explainable;

  private TortureRun(TortureOptions options, Consumer<String> out, TestBed testBed) {
    this.options = options;
    this.out = out;
    this.testBed = testBed;
    this.disruptions = testBed.disruptions();
    this.ledger = testBed.ledger();
    this.cluster = testBed.cluster();
    this.falseAlarms = new FalseAlarmCheck(testBed.violations());
    this.leadership = new LeadershipMonitor(cluster, disruptions, falseAlarms::onStatus);
    Timeouts timeouts = options.timeouts();
    // A joining node copies one shard after the other.
    Duration changeTimeout = timeouts.recovery().multipliedBy(options.shards());
    MembershipChanges changes =
        new MembershipChanges(cluster, ledger, testBed.builds(), changeTimeout, this::log);
    this.applicationRun =
        testBed
            .servers()
            .map(
                servers -> ApplicationRun.create(testBed, servers, changes, leadership, this::log));
    Map<FaultKind, FaultInjector> injectors = testBed.injectors(changes, this::log);
    applicationRun.ifPresent(run -> injectors.putAll(run.injectors()));
    this.faultRunner =
        new FaultRunner(
            cluster,
            injectors,
            disruptions,
            leadership,
            applicationRun.map(ApplicationRun::observer),
            timeouts,
            this::log);
    this.leakCheck =
        new LeakCheck(options.nodes() + options.additionalNodes(), options.shardsMax() + 1);
    this.recovery =
        new RoundRecovery(
            cluster,
            ledger,
            new MessageGenerator(options.seed() + PROBE_SEED_OFFSET),
            new NodeRepair(cluster, timeouts.recovery(), this::log),
            changes,
            timeouts.recovery());
  }

  /**
   * Performs a run.
   *
   * @param out receives progress lines
   * @throws Exception if a fault cannot be injected or removed. Errors of the cluster are findings
   *     instead.
   */
  static RunResult perform(TortureOptions options, Consumer<String> out) throws Exception {
    try (TestBed testBed = TestBed.create(options)) {
      TortureRun run = new TortureRun(options, out, testBed);
      DeliveryCountReport deliveryCountReport;
      try {
        deliveryCountReport = run.execute();
      } catch (Exception e) {
        try {
          run.log("run aborted: logs=" + testBed.keepEvidence());
        } catch (IOException suppressed) {
          e.addSuppressed(suppressed);
        }
        throw e;
      }
      Optional<Path> kept = Optional.empty();
      if (!run.findings.isEmpty()) {
        kept = Optional.of(testBed.keepEvidence());
      }
      return new RunResult(
          deliveryCountReport,
          run.findings,
          run.completedRounds,
          run.leadership.changes(),
          run.explainable,
          run.leakCheck.peakUsage(),
          kept);
    }
  }

  private DeliveryCountReport execute() throws Exception {
    log(
        "run started: seed=%d nodes=%d shards=%d load=%s"
            .formatted(options.seed(), options.nodes(), options.shards(), options.load()));
    cluster.startAll(START_MAX);
    leadership.start();
    try {
      if (applicationRun.isPresent()) {
        applicationRun.get().application().start(START_MAX);
        awaitHealthy();
      }
      runUnderLoad();
      return drainAndCheck();
    } finally {
      applicationRun.ifPresent(ApplicationRun::close);
      leadership.stop();
    }
  }

  private void runUnderLoad() throws Exception {
    long loadStartNanos = System.nanoTime();
    try (LoadClients clients = testBed.clients()) {
      clients.start();
      if (options.seededBug().isPresent() && options.load() == LoadKind.SMTP) {
        awaitDeliveriesByEachNode();
      }
      runRounds();
      applicationRun.ifPresent(run -> run.application().setPaused(true));
      Duration timeout = findings.isEmpty() ? CLIENTS_MAX : CLIENTS_MAX_AFTER_FINDING;
      int unfinished = clients.finish(timeout);
      if (unfinished > 0 || clients.permanentlyRejected() > 0) {
        findings.add(
            new CheckFailure(
                Check.PROGRESS,
                unfinished
                    + " messages not accepted within "
                    + timeout.toSeconds()
                    + " s after the last fault, "
                    + clients.permanentlyRejected()
                    + " permanently rejected; last error: "
                    + clients.lastError()));
      }
      log("clients finished: acceptedByNode=%s".formatted(clients.acceptedByNode()));
    }
    explainable =
        disruptions.coveredFraction(
            cluster.nodes().stream().map(NodeProcess::id).toList(),
            loadStartNanos,
            System.nanoTime());
  }

  /**
   * Waits until a seeded bug had its effect on each node. The pause before a fault is not enough:
   * on a busy machine, a node that has just started delivers almost nothing in this time.
   */
  private void awaitDeliveriesByEachNode() throws InterruptedException {
    try {
      Await.until(
          options.timeouts().recovery(),
          "each node has completed " + DELIVERIES_BEFORE_FAULTS + " deliveries",
          () ->
              cluster.nodes().stream()
                  .filter(NodeProcess::isAlive)
                  .allMatch(node -> ledger.outcomesBy(node.id()) >= DELIVERIES_BEFORE_FAULTS));
    } catch (TimeoutException e) {
      log("the seeded bug may have no effect: " + e.getMessage());
    }
  }

  private void runRounds() throws Exception {
    FaultPlan plan = options.effectivePlan();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(options.seconds());
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (FaultPlan.Round round : plan.rounds()) {
        if (System.nanoTime() - end >= 0 || !findings.isEmpty()) {
          break;
        }
        completedRounds++;
        log("round %d: %s".formatted(completedRounds, round));
        sleep(round.pauseMillis());
        runRound(round, executor);
      }
      if (options.other().isPresent() && findings.isEmpty()) {
        completeUpgrade(executor);
      }
    }
  }

  /** Upgrades all members that still run the older build, while mail flows. */
  private void completeUpgrade(ExecutorService executor) throws Exception {
    testBed.builds().allowLast();
    Integer[] older = membersWithOlderBuild();
    while (older.length > 0 && findings.isEmpty()) {
      FaultPlan.Round round =
          new FaultPlan.Round(0, List.of(FaultInjection.ofNodes(FaultKind.UPGRADE, 0, older)));
      log("last round: " + round);
      runRound(round, executor);
      older = membersWithOlderBuild();
    }
  }

  private Integer[] membersWithOlderBuild() {
    return cluster.nodes().stream()
        .map(NodeProcess::id)
        .filter(node -> !testBed.builds().isUpgraded(node))
        .map(node -> Integer.valueOf(node.substring(1)))
        .toArray(Integer[]::new);
  }

  private void runRound(FaultPlan.Round round, ExecutorService executor) throws Exception {
    if (!round.faultInjections().isEmpty()) {
      falseAlarms.onFault();
    }
    List<FaultRunner.FaultResult> results = new ArrayList<>();
    List<Future<FaultRunner.FaultResult>> futures = new ArrayList<>();
    for (FaultInjection faultInjection : round.faultInjections()) {
      futures.add(executor.submit(() -> faultRunner.inject(faultInjection)));
    }
    for (Future<FaultRunner.FaultResult> future : futures) {
      try {
        results.add(future.get());
      } catch (ExecutionException e) {
        throw e.getCause() instanceof Exception cause ? cause : e;
      }
    }
    Set<String> mayHaveExited = new HashSet<>();
    Map<String, DataLoss> dataLosses = new TreeMap<>();
    for (FaultRunner.FaultResult result : results) {
      if (result.mayExitLater()) {
        mayHaveExited.addAll(result.nodes());
      }
      dataLosses.putAll(result.lost());
      findings.addAll(result.findings());
    }
    long healedNanos = System.nanoTime();
    List<CheckFailure> raftViolations = raftViolations();
    findings.addAll(raftViolations);
    if (raftViolations.isEmpty()) {
      // A group with two leaders may never recover, so the run does not wait for it.
      findings.addAll(recovery.recover(mayHaveExited, dataLosses));
    }
    results.forEach(result -> disruptions.end(result.disruption()));
    if (applicationRun.isPresent() && findings.isEmpty()) {
      findings.addAll(applicationRun.get().maintenance().complete());
      awaitHealthy();
    }
    for (NodeProcess node : cluster.nodes()) {
      if (node.isAlive()) {
        leakCheck.measure(node);
      }
    }
    logNewViolations();
    log(
        "cluster recovered in %.1f s: acceptedMessages=%d openDeliveries=%d"
            .formatted(
                (System.nanoTime() - healedNanos) / 1e9, ledger.acceptedMessages(), ledger.open()));
  }

  /** Logs the first violation of each check, so that a long run shows it before its end. */
  private void logNewViolations() {
    for (CheckFailure violation : testBed.violations().findings()) {
      if (loggedChecks.add(violation.check())) {
        log("check failed: " + violation);
      }
    }
  }

  /**
   * Waits until no node is sick or behind, so that the next sickness affects only a minority. From
   * then on, a report of a sick node is a false alarm.
   */
  private void awaitHealthy() throws InterruptedException {
    if (findings.isEmpty()) {
      findings.addAll(
          applicationRun.orElseThrow().observer().awaitHealthy(options.timeouts().recovery()));
    }
    if (findings.isEmpty()) {
      falseAlarms.onRecovered(System.nanoTime());
    }
  }

  /** Waits for a fixed time, for example the duration of a fault. */
  static void sleep(long millis) throws InterruptedException {
    // There is no condition to wait for: the elapsed time is the purpose.
    TimeUnit.MILLISECONDS.sleep(millis);
  }

  /** Waits until all deliveries have a final outcome, then runs the remaining checks. */
  private DeliveryCountReport drainAndCheck() throws IOException, InterruptedException {
    Timeouts timeouts = options.timeouts();
    testBed.sink().endTemporaryFailures();
    boolean completed = ledger.awaitCompleted(timeouts.ended(), timeouts.stall());
    log(completed ? "all deliveries completed" : "deliveries not completed: open=" + ledger.open());
    if (completed && !ledger.awaitNotified(timeouts.settled())) {
      log("failed deliveries without a notification: " + ledger.unreported());
    }
    if (applicationRun.isPresent()) {
      boolean failed = !completed || !testBed.violations().findings().isEmpty();
      log(
          "application finished: messages="
              + applicationRun
                  .get()
                  .application()
                  .finish(failed ? timeouts.settled() : timeouts.ended()));
      log("fairness: " + applicationRun.get().application().checkFairness());
    }
    int shards = applicationRun.map(run -> run.maintenance().shards()).orElse(options.shards());
    findings.addAll(
        ReplicaCheck.openDeliveries(
            cluster, completed ? timeouts.settled() : Duration.ofSeconds(1)));
    findings.addAll(
        ReplicaCheck.findings(
            cluster, options.totalReplicas(cluster.nodes().size(), shards), timeouts.settled()));
    leadership.stop();
    for (NodeProcess node : cluster.nodes()) {
      if (node.isAlive()) {
        leakCheck.measure(node);
      }
      ExitCodes.unexpected(node, Set.of()).ifPresent(findings::add);
    }
    for (NodeProcess node : cluster.allNodes()) {
      findings.addAll(LogCheck.findings(node));
    }
    raftViolations().stream().filter(finding -> !findings.contains(finding)).forEach(findings::add);
    findings.addAll(leakCheck.findings());
    findings.addAll(testBed.violations().findings());
    testBed.missingBug().ifPresent(findings::add);
    if (ledger.outcomesAfterRemoval() > 0) {
      findings.add(
          new CheckFailure(
              Check.MEMBERS, ledger.outcomesAfterRemoval() + " deliveries by removed nodes"));
    }
    DeliveryCountReport deliveryCountReport = ledger.deliveryCountReport();
    log("late attempts explained by faults: " + disruptions.lateAttempts());
    findings.addAll(deliveryCountReport.findings());
    return deliveryCountReport;
  }

  private void log(String message) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    synchronized (out) {
      out.accept(String.format(Locale.ROOT, "[%7.2f] %s", seconds, message));
    }
  }

  private List<CheckFailure> raftViolations() throws IOException {
    return cluster.appends().violations().stream()
        .map(violation -> new CheckFailure(Check.LEADERS, violation))
        .toList();
  }
}
