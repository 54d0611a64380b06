package io.mailraft.background;

import static java.util.Objects.requireNonNull;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.lifecycle.LifecycleExecutor;
import org.apache.maven.plugin.AbstractMojo;
import org.apache.maven.plugin.BuildPluginManager;
import org.apache.maven.plugin.MojoExecution;
import org.apache.maven.plugin.MojoFailureException;
import org.apache.maven.project.MavenProject;

/**
 * Goal that starts Surefire for a module, and lets the build continue. The last module waits for
 * the tests of all modules, and fails if any of them has failed.
 */
@SuppressWarnings("NullAway.Init") // Maven sets the fields.
public final class BackgroundTestsMojo extends AbstractMojo {
  private static final String THIS_PLUGIN = "io.mailraft:mailraft-background-tests";
  private static final String SUREFIRE = "org.apache.maven.plugins:maven-surefire-plugin:test";

  /** Limits the memory of test processes. Their class CoreLimiter shares out the cores. */
  private static final ExecutorService PROCESSES =
      Executors.newFixedThreadPool(
          3 * Runtime.getRuntime().availableProcessors(), Thread.ofPlatform().daemon().factory());

  /** Tests by the name of their module. Maven creates a mojo for each module. */
  private static final Map<String, Future<?>> STARTED = new TreeMap<>();

  private MavenSession session;
  private LifecycleExecutor lifecycle;
  private BuildPluginManager plugins;

  @Override
  public void execute() throws MojoFailureException {
    // The next goals of the module change its class path.
    MavenProject module = session.getCurrentProject().clone();
    Map<String, Future<?>> all;
    synchronized (STARTED) {
      STARTED.put(module.getBasedir().getName(), PROCESSES.submit(() -> runSurefire(module)));
      if (STARTED.size() < modulesWithTests().count()) {
        return;
      }
      all = new TreeMap<>(STARTED);
      STARTED.clear();
    }
    await(all);
    String pattern = session.getUserProperties().getProperty("test");
    if (pattern != null && modulesWithTests().noneMatch(this::hasNewReport)) {
      throw new MojoFailureException(
          "no test matches -Dtest=" + pattern + "; check the name, and the modules after -pl");
    }
  }

  private Stream<MavenProject> modulesWithTests() {
    return session.getProjects().stream().filter(each -> each.getPlugin(THIS_PLUGIN) != null);
  }

  private MojoExecution runSurefire(MavenProject module) throws Exception {
    MavenSession ofModule = session.clone();
    ofModule.setCurrentProject(module); // Only for this thread.
    MojoExecution surefire =
        lifecycle.calculateExecutionPlan(ofModule, SUREFIRE).getMojoExecutions().getFirst();
    plugins.executeMojo(ofModule, surefire);
    return surefire;
  }

  private void await(Map<String, Future<?>> tests) throws MojoFailureException {
    getLog().info("Waiting for the tests of all modules");
    List<String> failed = new ArrayList<>();
    for (var each : tests.entrySet()) {
      try {
        each.getValue().get();
      } catch (ExecutionException e) {
        getLog().error(each.getKey() + ": " + requireNonNull(e.getCause()).getMessage());
        getLog().debug(e);
        failed.add(each.getKey());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new MojoFailureException("interrupted during the tests of " + each.getKey(), e);
      }
    }
    if (!failed.isEmpty()) {
      throw new MojoFailureException("tests have failed in " + String.join(", ", failed));
    }
  }

  private boolean hasNewReport(MavenProject module) {
    long start = session.getStartTime().toInstant().toEpochMilli();
    File[] reports =
        new File(module.getBuild().getDirectory(), "surefire-reports")
            .listFiles(file -> file.getName().startsWith("TEST-") && file.lastModified() >= start);
    return reports != null && reports.length > 0;
  }
}
