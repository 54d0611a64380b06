package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.plan.BugScenario;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.LoadKind;
import io.mailraft.torture.seededbugs.SeededBug;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Main class of {@code torture/run}. */
@Command(
    name = "torture/run",
    description = {
      "Starts a cluster on this machine, submits mail to all nodes, injects faults derived from"
          + " the seed, and checks that no message was lost, changed, or duplicated without a"
          + " matching fault. Some faults make a minority of the nodes sick for a minute or more;"
          + " the other nodes must accept and deliver mail meanwhile. The fault quiet-time"
          + " pauses all mail behind a firewall that forgets idle connections.",
      "Exit status: 0 if all checks pass, 1 if a check fails, 2 for an invalid command line, 70"
          + " after an internal error."
    },
    mixinStandardHelpOptions = true)
public final class TortureMain implements Callable<Integer> {
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_INTERNAL = 70;

  /** Seed of the messages if the plan is not derived from a seed. */
  private static final long SCENARIO_SEED = 7;

  private static final int SECONDS_MAX = 24 * 60 * 60;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of the messages and faults (default: random; it is printed).")
  private Optional<Long> seed = Optional.empty();

  @Option(
      names = "--minutes",
      paramLabel = "M",
      description =
          "Duration of the fault injection in minutes, 1 to " + SECONDS_MAX / 60 + " (default: 1).")
  private Optional<Integer> minutes = Optional.empty();

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Duration in seconds instead of minutes, 1 to " + SECONDS_MAX + ".")
  private Optional<Integer> seconds = Optional.empty();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "Number of nodes at first, 3 or 5 (default: ${DEFAULT-VALUE}). The fault join adds nodes.")
  private int nodes;

  @Option(
      names = "--shards",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of shards, 1 or 3 (default: ${DEFAULT-VALUE}).")
  private int shards;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Maximum number of SMTP messages per second (default: "
              + LoadKind.SMTP_RATE
              + ", but "
              + LoadKind.ALL_RATE
              + " with --load all). The rate multiplied"
              + " by the duration in seconds must not exceed "
              + OutcomeLedger.MESSAGES_MAX
              + ".")
  private Optional<Integer> rate = Optional.empty();

  @Option(
      names = "--faults",
      paramLabel = "LIST",
      description =
          "Comma-separated list of faults, see below (default: all faults that this machine and"
              + " the load support). With none and a high --rate, the run checks that load alone"
              + " makes no node sick.")
  private Optional<String> faults = Optional.empty();

  @Option(
      names = "--load",
      paramLabel = "smtp|all",
      description =
          "smtp: SMTP clients and one relay host. all: also HTTP with idempotency keys, MX lookups,"
              + " a pool, a throttle, sendAt, deliverBy, webhooks and operations on the queue;"
              + " needs root (default: all, but smtp without root or with --other).")
  private Optional<LoadKind> load = Optional.empty();

  @Option(
      names = "--plant",
      paramLabel = "NAME",
      description =
          "Adds a known bug to every node, to test the checks. Without --seed, --seconds,"
              + " --minutes and --faults, the run injects the faults that trigger this bug.")
  private Optional<String> plant = Optional.empty();

  @Option(
      names = "--other",
      paramLabel = "DIR",
      description =
          "Older build for the fault upgrade: another source tree that was built, or an unpacked"
              + " package. All nodes start with it, and all end with this build.")
  private Optional<Path> other = Optional.empty();

  @Option(names = "--plan", description = "Print the plan of faults and exit.")
  private boolean planOnly;

  @Spec private CommandSpec spec = CommandSpec.create();

  private TortureMain() {}

  /** Runs the torture test and exits with its result. */
  public static void main(String[] args) {
    if (System.getProperty("logback.configurationFile") == null) {
      System.setProperty("logback.configurationFile", "io/mailraft/ops/logback.xml");
    }
    // Threads that are still active must not keep the process alive.
    System.exit(
        run(
            new PrintWriter(System.out, true, System.out.charset()),
            new PrintWriter(System.err, true, System.err.charset()),
            args));
  }

  static int run(PrintWriter out, PrintWriter err, String... args) {
    CommandLine line = new CommandLine(new TortureMain());
    line.setOut(out);
    line.setErr(err);
    line.getCommandSpec()
        .usageMessage()
        .footer(
            "",
            "Faults: " + labels(fault -> fault.fits(LoadKind.SMTP) && fault.fits(LoadKind.ALL)),
            "",
            "Faults for --load smtp only: " + labels(fault -> !fault.fits(LoadKind.ALL)),
            "",
            "Faults that last a minute or more, for --load all: " + labels(FaultKind::isSickness),
            "",
            "Maintenance, for --load all: " + labels(FaultKind::isMaintenance),
            "",
            "Bugs for --plant: " + SeededBug.labels());
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExecutionExceptionHandler((exception, commandLine, parseResult) -> {
      err.println("torture/run: internal error: " + exception);
      for (StackTraceElement frame : exception.getStackTrace()) {
        err.println("  at " + frame);
      }
      return EXIT_INTERNAL;
    });
    return line.execute(args);
  }

  private static String labels(Predicate<FaultKind> filter) {
    return Stream.of(FaultKind.values())
        .filter(filter)
        .map(FaultKind::label)
        .collect(Collectors.joining(", "));
  }

  @Override
  public Integer call() throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    TortureOptions options = options();
    if (planOnly) {
      options.effectivePlan().rounds().forEach(out::println);
      return 0;
    }
    RunResult result = TortureRun.perform(options, out::println);
    out.println();
    result.lines().forEach(out::println);
    return result.findings().isEmpty() ? 0 : EXIT_FAILED;
  }

  /**
   * Returns the faults that this machine supports. Prints the others to stderr, with the reason.
   */
  private Set<FaultKind> supportedFaults(LoadKind selectedLoad) throws InterruptedException {
    EnumSet<FaultKind> supported = EnumSet.noneOf(FaultKind.class);
    for (FaultKind fault : FaultKind.values()) {
      Optional<String> reason =
          fault == FaultKind.UPGRADE && other.isPresent()
              ? Optional.empty()
              : MachineSetup.unavailable(fault);
      if (reason.isEmpty() && fault.fits(selectedLoad)) {
        supported.add(fault);
      } else if (reason.isPresent()) {
        spec.commandLine()
            .getErr()
            .println("fault not possible: " + fault.label() + ": " + reason.get());
      }
    }
    return supported;
  }

  private TortureOptions options() throws InterruptedException {
    int duration = seconds.orElseGet(() -> minutes.orElse(1) * 60);
    if (duration < 1
        || duration > SECONDS_MAX
        || (nodes != 3 && nodes != 5)
        || (shards != 1 && shards != 3)) {
      throw new ParameterException(
          spec.commandLine(),
          "--nodes must be 3 or 5, --shards 1 or 3, and the duration 1 to "
              + SECONDS_MAX
              + " seconds");
    }
    if (other.isPresent() && plant.isPresent()) {
      throw new ParameterException(
          spec.commandLine(),
          "--plant changes classes of this build, so it cannot be used with --other");
    }
    try {
      if (plant.isPresent()
          && Stream.of(seed, minutes, seconds, faults).allMatch(Optional::isEmpty)) {
        SeededBug bug = SeededBug.parse(plant.get());
        BugScenario scenario = BugScenario.of(bug);
        return TortureOptions.ofPlan(SCENARIO_SEED, scenario.plan(), scenario.load())
            .withSeededBug(bug);
      }
      Optional<String> noNetwork = NodeNetwork.unavailable();
      LoadKind selectedLoad =
          load.orElse(noNetwork.isEmpty() && other.isEmpty() ? LoadKind.ALL : LoadKind.SMTP);
      if (selectedLoad == LoadKind.ALL && noNetwork.isPresent()) {
        throw new IllegalArgumentException("--load all " + noNetwork.get());
      }
      Set<FaultKind> selected =
          faults.isPresent() ? FaultKind.parse(faults.get()) : supportedFaults(selectedLoad);
      TortureOptions options =
          TortureOptions.ofSeed(
              seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(1, 1_000_000)),
              nodes,
              shards,
              duration,
              selected,
              selectedLoad,
              rate.orElse(selectedLoad.rate()));
      if (selected.contains(FaultKind.UPGRADE) && other.isEmpty()) {
        throw new IllegalArgumentException(
            "the fault upgrade needs an older build: add --other DIR");
      }
      if (other.isPresent()) {
        NodeLauncher.ofBuild(other.get()); // Reports a missing build before anything starts.
        return options.withOther(other.get());
      }
      return plant.map(SeededBug::parse).map(options::withSeededBug).orElse(options);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
    }
  }
}
