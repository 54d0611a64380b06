package io.mailraft.build.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The harness finds the faults of {@link Samples}, which run in processes of their own. */
class HarnessTest {
  private static final String SHORT_TIME_LIMIT = "-Dmailraft.tests.seconds=10";

  @TempDir Path directory;
  private final List<Process> processes = new ArrayList<>();

  private Process start(Class<?> sample, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin/java").toString());
    command.addAll(List.of("-XX:ActiveProcessorCount=2", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add("-Dmailraft.tests.nodeProcesses=true");
    command.addAll(List.of(options));
    command.addAll(
        List.of("-Dmailraft.root=" + directory, Samples.class.getName(), sample.getName()));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("NODE_PATH", directory.toString());
    processes.add(builder.start());
    return processes.getLast();
  }

  private String output(Class<?> sample, String... options) throws IOException {
    return start(sample, options).inputReader().readAllAsString();
  }

  private static String nextState(Process process) {
    return process
        .inputReader()
        .lines()
        .filter(line -> line.startsWith("state: "))
        .findFirst()
        .orElseThrow();
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  @Test
  void each_module_with_tests_uses_the_harness() throws IOException {
    try (Stream<Path> modules = Files.list(Path.of(System.getProperty("mailraft.root", "..")))) {
      assertThat(modules.filter(module -> Files.isDirectory(module.resolve("src/test/java"))))
          .isNotEmpty()
          .allSatisfy(module ->
              assertThat(module.resolve("pom.xml")).content().contains("mailraft-harness"));
    }
  }

  @Test
  void each_test_is_in_one_tier() throws IOException {
    assertThat(output(Samples.Tiers.class, "-Dmailraft.tiers=default,cluster,sick-nodes"))
        .contains("of_class() SUCCESSFUL", "of_method() SUCCESSFUL")
        .doesNotContain("with_program");
    assertThat(output(Samples.Tiers.class, "-Dmailraft.tiers=interop"))
        .contains("with_program() SUCCESSFUL")
        .doesNotContain("of_class", "of_method");
  }

  @Test
  void an_unknown_tier_is_refused() throws IOException {
    assertThat(output(Samples.Tiers.class, "-Dmailraft.tiers=slow"))
        .contains("unknown tier \"slow\"; use lint, default, ");
  }

  @Test
  void a_test_fails_if_it_starts_a_foreign_program_without_the_annotation() throws IOException {
    assertThat(output(Samples.Programs.class))
        .containsPattern("direct.. FAILED .* foreign program true; declare it with @Needs")
        .containsPattern("in_shell_of_other_thread.. FAILED .* foreign program /bin/sh")
        .containsPattern("Programs FAILED .* foreign program false")
        .contains(
            "own() SUCCESSFUL", "declared() SUCCESSFUL", "missing() SKIPPED needs nodemailer");
  }

  @Test
  @InTier(Tier.STRESS)
  void a_test_that_exceeds_its_time_fails_and_prints_also_virtual_threads() throws IOException {
    assertThat(output(Samples.Hang.class, SHORT_TIME_LIMIT))
        .contains("\"blocked\" virtual", "Semaphore.acquireUninterruptibly", "\ninterrupted\n")
        .containsPattern("ignores_its_interrupt.. FAILED .* exceeded its time limit of 10 s");
  }

  @Test
  @InTier(Tier.STRESS)
  void a_deadlock_in_a_constructor_ends_the_process() throws Exception {
    assertThat(output(Samples.Deadlock.class, SHORT_TIME_LIMIT))
        .contains("Samples$Deadlock.<init>", "ending the test process");
    assertThat(processes.getLast().waitFor()).isOne();
  }

  @Test
  @InTier(Tier.STRESS)
  void two_cores_carry_two_clusters_or_one_test_that_runs_alone() throws Exception {
    Process first = start(Samples.Cluster.class);
    assertThat(nextState(first)).endsWith("running");
    Process second = start(Samples.Cluster.class);
    assertThat(nextState(second)).endsWith("running");
    Process third = start(Samples.Cluster.class);
    assertThat(nextState(third)).endsWith("waiting");
    first.destroyForcibly();
    assertThat(nextState(third)).endsWith("running");

    second.getOutputStream().close();
    second.waitFor();
    Process alone = start(Samples.Deadline.class);
    assertThat(nextState(alone)).endsWith("waiting");
    third.getOutputStream().close();
    assertThat(nextState(alone)).endsWith("running");
    assertThat(nextState(start(Samples.Cluster.class))).endsWith("waiting");
  }
}
