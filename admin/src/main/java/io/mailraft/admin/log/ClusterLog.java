package io.mailraft.admin.log;

import io.mailraft.queue.QueueStatus;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodic task that logs changes in the state of the cluster. */
public final class ClusterLog {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLog.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** Time after which a start that waits for other nodes is logged. */
  private static final Duration START_MAX = Duration.ofSeconds(30);

  private final QueueStatus queue;
  private final MembershipLog membership;
  private final AcceptanceLog acceptance = new AcceptanceLog(System::nanoTime);

  private long startNanos;
  private boolean isDelayLogged;

  /**
   * @param self name of this node
   */
  public ClusterLog(String self, QueueStatus queue) {
    this.queue = queue;
    this.membership = new MembershipLog(self);
  }

  public AcceptanceLog acceptance() {
    return acceptance;
  }

  public void start(PeriodicTasks tasks) {
    startNanos = System.nanoTime();
    tasks.every("cluster-log", INTERVAL, INTERVAL, this::update);
  }

  private void update() {
    // Before this node has joined, its replica applies old entries of the log.
    if (queue.joined().isDone()) {
      membership.update(queue.cluster().nodes());
      acceptance.check(queue.refusalReason());
    } else if (!isDelayLogged && System.nanoTime() - startNanos > START_MAX.toNanos()) {
      isDelayLogged = true;
      LOG.atWarn()
          .addKeyValue("reason", queue.refusalReason().orElse("the start is slow"))
          .log("this node has not joined the cluster yet");
    }
  }
}
