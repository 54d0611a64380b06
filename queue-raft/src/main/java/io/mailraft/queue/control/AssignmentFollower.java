package io.mailraft.queue.control;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.ReceiverActions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that applies the state of the control group to this node: parses the cluster document,
 * computes the assignment of the node, passes it to the listener, and reports when it is applied.
 *
 * <p>Runs on a thread of its own, because parsing a large document would block the apply thread.
 * Several changes in quick succession are handled together.
 */
public final class AssignmentFollower implements AutoCloseable {
  /** Sections of the document that do not limit what is sent. */
  private static final Set<String> HARMLESS_AREAS =
      Set.of(
          "quotas", "webhooks", "selfService", "replies", "suppression", "reports", "unsubscribe");

  private static final Logger LOG = LoggerFactory.getLogger(AssignmentFollower.class);
  private static final long POLL_MILLIS = 20;

  private final ControlStateMachine stateMachine;
  private final ShareHandover handover;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("assignments").factory());
  private Optional<ClusterDocumentSettings> settings = Optional.empty();
  private ClusterDocumentYaml.Understood parsed =
      new ClusterDocumentYaml.Understood(ClusterDocumentSettings.NONE, "", Set.of());
  private long latestVersion;
  private long appliedVersion;

  private SuspendedTargets targets = SuspendedTargets.NONE;
  private ReceiverActions actions = ReceiverActions.NONE;
  private Optional<ClusterState> latestState = Optional.empty();
  private long latestIndex = -2;
  private long reportedIndex = -2;
  private volatile Optional<NodeAssignment> current = Optional.empty();

  /** Receiver of the assignment of this node. Called on the thread of the follower. */
  public interface AssignmentListener {
    /** Replaces the previous assignment. */
    void onAssignment(NodeAssignment assignment);

    /**
     * Returns the settings that this node uses instead of those of the cluster document. They may
     * differ only on a node that is the only member of its cluster, because every node computes the
     * assignments of all nodes.
     */
    default ClusterDocumentSettings override(ClusterDocumentSettings settings) {
      return settings;
    }

    /** Returns whether all activity that the current assignment does not allow has ended. */
    boolean isAssignmentApplied();
  }

  /**
   * @param self name of this node
   */
  public AssignmentFollower(ControlStateMachine stateMachine, String self) {
    this.stateMachine = stateMachine;
    this.handover = new ShareHandover(self);
  }

  /**
   * Starts to apply changes.
   *
   * @param onApplied called with the log index of the newest state whose assignment this node has
   *     applied
   */
  public void start(AssignmentListener listener, LongConsumer onApplied) {
    stateMachine.onChange(view -> run(() -> update(listener, onApplied)));
    stateMachine.onRenewal(renewal -> {
      if (renewal.assignmentIndex() > 0) {
        run(() -> {
          if (handover.onApplied(renewal.lease(), renewal.assignmentIndex())) {
            publish(listener);
          }
        });
      }
    });
  }

  /** Returns the current assignment; empty until the first cluster document was parsed. */
  public Optional<NodeAssignment> current() {
    return current;
  }

  /** Returns the settings of the current assignment. */
  public Optional<ClusterDocumentSettings> settings() {
    return current.map(NodeAssignment::settings);
  }

  /** Waits until the listener has the assignment for the current state of the replica. */
  public void awaitCurrent() {
    CompletableFuture.runAsync(() -> {}, thread).join();
  }

  private void run(Runnable task) {
    try {
      thread.execute(() -> {
        try {
          task.run();
        } catch (RuntimeException e) {
          // The node continues with the previous assignment.
          LOG.error("applying the new assignment failed", e);
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.trace("stopping", e);
    }
  }

  private void update(AssignmentListener listener, LongConsumer onApplied) {
    ClusterState view = stateMachine.current();
    if (view.index() == latestIndex && settings.isPresent()) {
      return;
    }
    latestIndex = view.index();
    boolean unchanged =
        settings.isPresent() && latestState.filter(view::differsOnlyInTurn).isPresent();
    latestState = Optional.of(view);
    if (unchanged && !handover.newest().hasScarceLimit(settings.get())) {
      reportApplied(listener, onApplied);
      return;
    }
    targets = view.targets();
    actions = view.effectiveActions();
    if (view.document().version() != latestVersion) {
      parse(view.document(), listener);
    }
    settings.ifPresent(known -> {
      handover.onCommitted(view, Assignments.of(view, known));
      publish(listener);
      reportApplied(listener, onApplied);
    });
  }

  private void parse(ClusterDocument document, AssignmentListener listener) {
    latestVersion = document.version();
    try {
      parsed = ClusterDocumentYaml.understand(document.yaml(), "cluster document " + latestVersion);
      settings = Optional.of(listener.override(parsed.settings()));
      appliedVersion = latestVersion;
      LOG.info("cluster document applied version={}", appliedVersion);
      if (!parsed.problems().isEmpty()) {
        // A node of a newer version validated the document before it was proposed.
        LOG.error(
            "unknown settings in cluster document version={}; upgrade this node. Until then, it"
                + " accepts mail but does not deliver for the affected zones:\n{}",
            appliedVersion,
            parsed.problems());
      }
    } catch (ConfigException e) {
      LOG.error(
          "cannot parse cluster document version={}; upgrade this node. Until then, it uses the"
              + " previous document, and other nodes take over no connections from it",
          latestVersion,
          e);
    }
  }

  private void publish(AssignmentListener listener) {
    if (settings.isEmpty()) {
      return;
    }
    Map<String, Integer> connections = new TreeMap<>();
    settings
        .get()
        .zones()
        .keySet()
        .forEach(
            zone -> connections.put(zone, isUnderstood(zone) ? handover.connections(zone) : 0));
    NodeAssignment assignment =
        new NodeAssignment(
            appliedVersion,
            settings.get(),
            handover.newest(),
            connections,
            targets,
            actions,
            handover::part,
            parsed.problems());
    current = Optional.of(assignment);
    listener.onAssignment(assignment);
  }

  /**
   * Returns whether this version knows all settings that affect a zone. An unknown setting can be a
   * limit, so the zone must not be served without it. An unknown key outside of the section {@code
   * zones:} can affect all zones, except in {@link #HARMLESS_AREAS}.
   */
  private boolean isUnderstood(String zone) {
    return parsed.areas().stream()
        .allMatch(area ->
            HARMLESS_AREAS.contains(area)
                || (area.startsWith("zones.") && !area.equals("zones." + zone)));
  }

  /**
   * Reports the log index of the applied assignment, after all activity that the assignment does
   * not allow has ended. Reports nothing while the newest document cannot be parsed.
   */
  private void reportApplied(AssignmentListener listener, LongConsumer onApplied) {
    if (latestVersion != appliedVersion || latestIndex == reportedIndex) {
      return;
    }
    if (listener.isAssignmentApplied()) {
      reportedIndex = latestIndex;
      onApplied.accept(reportedIndex);
      return;
    }
    CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS, this::run)
        .execute(() -> reportApplied(listener, onApplied));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
