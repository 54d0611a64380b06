package io.mailraft.harness;

import java.time.Duration;
import java.util.Locale;

/**
 * Set of tests with the same needs. {@code mvn verify -Dtier=NAME,NAME} runs tiers by their {@link
 * #label}. The first six run after each push, and the others in {@code .ci/run long}.
 */
public enum Tier {
  /** Checks sources or classes without running them. {@code mvn -Plint verify} runs it. */
  LINT(5),
  /** Needs only the JDK. Only one test of this tier starts a cluster. */
  DEFAULT(5),
  /** Needs much generated input, many connections, or timeouts that really expire. */
  STRESS(5),
  /** Needs a running node or Raft group, in the process of the test or in its own. */
  CLUSTER(10),
  /** Needs a foreign program or root. {@link Needs} puts a test into this tier. */
  INTEROP(10),
  /** Needs a cluster whose disks, network or processes it can damage. */
  FAULT(15),
  /** Needs a fault that lasts until the cluster has worked around it (I14). */
  SICK_NODES(20),
  /** Needs nodes that share zones, addresses, limits and the time of day (I5, I7). */
  ZONES(20),
  /** Needs nodes that join, leave, catch up or are upgraded. */
  MEMBERS(20),
  /** Needs a large amount of mail or data. */
  VOLUME(20),
  /** Needs a new Raft group for each fault at each message and method. */
  ENUMERATION(20),
  /** Needs a build of Ratis without one of its patches. */
  RATIS_BUGS(20),
  /** Needs torture runs with seeded bugs of the queue. */
  QUEUE_BUGS(20),
  /** Needs torture runs with seeded bugs that applications would notice. */
  APPLICATION_BUGS(20),
  /** Needs torture runs with seeded bugs in the handling of sick nodes. */
  SICK_NODE_BUGS(30),
  /** Needs an installation of Ghost, and the minutes until Ghost asks for events. */
  GHOST(20),
  /** Needs a container engine, and the image that {@code packaging/build} creates. */
  CONTAINERS(20);

  private final Duration timeLimit;

  Tier(int timeLimitMinutes) {
    timeLimit = Duration.ofMinutes(timeLimitMinutes);
  }

  /** Returns the name on the command line, like {@code sick-nodes}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the time for one test, and also for the setup or the cleanup of a class. */
  Duration timeLimit() {
    return timeLimit;
  }
}
