package io.mailraft.build.harness;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Program that runs one of its sample classes with the harness, and prints the results. */
final class Samples implements TestExecutionListener {
  private Samples() {}

  static void main(String[] arguments) {
    Thread main = Thread.currentThread();
    Thread.ofPlatform().daemon().start(() -> reportWaitForCores(main));
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(arguments[0])).build(),
            new Samples());
  }

  private static void reportWaitForCores(Thread main) {
    while (!Arrays.toString(main.getStackTrace()).matches(".*park.*CorePermits.*")) {
      LockSupport.parkNanos(50_000_000);
    }
    System.out.println("state: waiting");
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    System.out.println(test.getDisplayName() + " SKIPPED " + reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    System.out.printf(
        "%s %s %s%n",
        test.getDisplayName(),
        result.getStatus(),
        result.getThrowable().map(Throwable::getMessage).orElse(""));
  }

  private static int run(String... command) throws Exception {
    return new ProcessBuilder(command).start().waitFor();
  }

  @InTier(Tier.CLUSTER)
  static class Tiers {
    @Test
    void of_class() {}

    @Test
    @Needs(Prerequisite.SHELL)
    void with_program() {}

    @Test
    @InTier(Tier.SICK_NODES)
    @Needs(Prerequisite.SHELL)
    void of_method() {}
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static class Programs {
    Programs() throws Exception {
      run("false");
    }

    @Test
    void direct() throws Exception {
      run("true");
    }

    @Test
    void in_shell_of_other_thread() throws Exception {
      FutureTask<Integer> task = new FutureTask<>(() -> run("/bin/sh", "-c", "true"));
      Thread.startVirtualThread(task);
      task.get();
    }

    @Test
    void own() throws Exception {
      run(Path.of(System.getProperty("java.home"), "bin/java").toString(), "-version");
      run("/bin/sh", "-c", "kill -CONT " + ProcessHandle.current().pid());
    }

    @Test
    @Needs(Prerequisite.SHELL)
    void declared() throws Exception {
      run("/bin/sh", "-c", "true");
    }

    @Test
    @Needs(Prerequisite.NODEMAILER)
    void missing() {}
  }

  static class Hang {
    @Test
    void ignores_its_interrupt() {
      try {
        Thread.ofVirtual().name("blocked").start(new Semaphore(0)::acquireUninterruptibly).join();
      } catch (InterruptedException e) {
        System.out.println("interrupted");
      }
    }
  }

  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static class Deadlock {
    Deadlock() {
      new Semaphore(0).acquireUninterruptibly();
    }

    @Test
    void never_runs() {}
  }

  static class Cluster {
    @Test
    void runs_until_its_input_ends() throws Exception {
      System.out.println("state: running");
      System.in.readAllBytes();
    }
  }

  @RunsAlone
  static class Deadline extends Cluster {}
}
