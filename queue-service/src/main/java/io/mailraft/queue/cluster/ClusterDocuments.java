package io.mailraft.queue.cluster;

import com.google.common.collect.Lists;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.CommittedChanges;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.OlderNodeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Versions of the cluster document: reads them from this node's replica, and replaces the current
 * one through the leader of the control group.
 */
public final class ClusterDocuments {
  /** Maximum number of stored versions, including the current one. */
  static final int KEEP = 100;

  /** Maximum total size of the texts of all stored versions except the current one. */
  static final long KEEP_BYTES_MAX = 64L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ClusterDocuments.class);
  private static final Duration SEED_TIMEOUT = Duration.ofSeconds(30);

  private final LeaderClient client;
  private final ControlStateMachine control;
  private final Supplier<DocumentHistory> history;

  public ClusterDocuments(LeaderClient client, ControlStateMachine control) {
    this.client = client;
    this.control = control;
    this.history = () -> new DocumentHistory(client.group().view());
  }

  /**
   * A new cluster document.
   *
   * @param expectedVersion version that the document replaces; if another version is current, the
   *     change has no effect
   * @param yaml text of the document, already validated
   * @param author user who makes the change
   * @param comment comment of the author; may be empty
   * @param reroutes complete list of reroutes from now on: each removed zone with the zone that
   *     receives its mail
   */
  public record Change(
      long expectedVersion,
      String yaml,
      String author,
      String comment,
      Map<String, String> reroutes) {}

  /** Returns the current version that this node has applied. */
  public ClusterDocument present() {
    return control.current().document();
  }

  /** Returns a version; empty if it is no longer stored, or if this node has not applied it yet. */
  public Optional<ClusterDocument> version(long version) {
    return history.get().version(version);
  }

  /** Returns all stored versions, newest first. */
  public List<DocumentHistory.Version> versions() {
    return history.get().versions();
  }

  /** Returns all stored versions, oldest first. Each text is read when it is used. */
  public List<ClusterDocument> all() {
    return Lists.transform(
        versions().reversed(), each -> version(each.version()).orElseGet(this::present));
  }

  /**
   * Waits until this replica has applied a version.
   *
   * @return false after a timeout
   */
  public boolean await(long version, Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (present().version() < version) {
      if (System.nanoTime() - end >= 0) {
        return false;
      }
      // Polling is enough: calls are rare, and a replica is only milliseconds behind the leader.
      TimeUnit.MILLISECONDS.sleep(10);
    }
    return true;
  }

  /**
   * Replaces the document. Returns after this replica has applied the change.
   *
   * @return the new version; empty if the current version was not the expected one
   * @throws QueueException if the result is unknown after the timeout; the change may still be
   *     applied later
   */
  public OptionalLong replace(Change change, Duration timeout) throws QueueException {
    // The record is accepted only if this version is still the current one.
    ClusterDocument before = version(change.expectedVersion()).orElseGet(this::present);
    if (!(client.decide(record(change), timeout) instanceof ApplyResult.Accepted accepted)) {
      return OptionalLong.empty();
    }
    CommittedChanges.Document replaced =
        new CommittedChanges.Document(
            new CommittedChanges.Version(before.yaml(), before.reroutes()),
            new CommittedChanges.Version(change.yaml(), change.reroutes()));
    CommittedChanges.current().ifPresent(call -> call.add(replaced));
    return OptionalLong.of(accepted.value());
  }

  /**
   * Checks that every node of the cluster supports the keys of a document.
   *
   * @throws QueueException if a node does not; the message names the node
   */
  public void check(Change change) throws QueueException {
    try {
      var _ = client.group().supported(record(change));
    } catch (OlderNodeException e) {
      throw new QueueException(Reason.OLDER_NODE, String.valueOf(e.getMessage()), e);
    } catch (BusyException e) {
      throw new QueueException(Reason.BUSY, String.valueOf(e.getMessage()), e);
    }
  }

  /** Stores the first document, unless the cluster already has one. */
  public void seed(String yaml, String node) {
    if (present().version() == 0) {
      CompletableFuture<ApplyResult> _ =
          client
              .submit(
                  record(new Change(0, yaml, node, "from mailraft.yaml of " + node, Map.of())),
                  SEED_TIMEOUT)
              .whenComplete((result, failure) -> {
                if (failure != null) {
                  LOG.error(
                      "cannot create the cluster document from mailraft.yaml; create it with"
                          + " 'mailraft config apply'",
                      failure);
                }
              });
    }
  }

  private Record record(Change change) {
    return Record.newBuilder()
        .setSetDocument(
            SetDocument.newBuilder()
                .setExpectedVersion(change.expectedVersion())
                .setYaml(change.yaml())
                .setAuthor(change.author())
                .setComment(change.comment())
                .putAllReroutes(change.reroutes())
                .setKeep(keep(versions()))
                .setToken(ThreadLocalRandom.current().nextLong()))
        .build();
  }

  /**
   * Returns how many versions, including a new one, are within the limits on count and size.
   *
   * @param stored versions before the change, the newest first
   */
  static int keep(List<DocumentHistory.Version> stored) {
    int keep = 1;
    long bytes = 0;
    for (DocumentHistory.Version version : stored) {
      bytes += version.yamlBytes();
      if (keep == KEEP || bytes > KEEP_BYTES_MAX) {
        break;
      }
      keep++;
    }
    return keep;
  }
}
