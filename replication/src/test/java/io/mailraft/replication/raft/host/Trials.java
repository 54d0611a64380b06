package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runner of the trials of an enumeration. Several run at a time, because they mostly wait. */
final class Trials {
  private static final Logger LOG = LoggerFactory.getLogger(Trials.class);
  private static final int CONCURRENT = 5;

  /** Only trials whose name contains the value of this system property run. */
  static final String ONLY = "mailraft.trials";

  private Trials() {}

  /**
   * Runs trials until one fails.
   *
   * @param trials by name; each returns whether it has reached the point of its fault
   */
  static void run(String scenario, Map<String, Callable<Boolean>> trials) {
    List<String> names =
        trials.keySet().stream()
            .filter(name -> name.contains(System.getProperty(ONLY, "")))
            .sorted()
            .toList();
    List<String> failures = new CopyOnWriteArrayList<>();
    List<String> missed = new CopyOnWriteArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT)) {
      for (String name : names) {
        threads.execute(() -> {
          try {
            if (failures.isEmpty() && !Objects.requireNonNull(trials.get(name)).call()) {
              missed.add(name);
            }
          } catch (Exception | AssertionError e) {
            LOG.error("trial failed scenario={} trial={}", scenario, name, e);
            failures.add(name + ": " + e);
          }
        });
      }
    }
    assertThat(failures).as("failed trials of %s", scenario).isEmpty();
    LOG.info("trials passed scenario={} trials={} missed={}", scenario, names.size(), missed);
    // Some points of the first run depend on timing, such as an additional election.
    assertThat(missed.size() * 2)
        .as("most of %s reach their point", names)
        .isLessThan(names.size());
  }
}
