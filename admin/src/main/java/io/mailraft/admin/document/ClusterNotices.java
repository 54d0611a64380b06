package io.mailraft.admin.document;

import io.mailraft.queue.Queue;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.raft.member.Member;
import java.util.ArrayList;
import java.util.List;

/** Notices to operators about the cluster, for example that a node must be upgraded. */
public final class ClusterNotices {
  private final String version;
  private final Queue queue;

  /**
   * @param version version of this node
   */
  public ClusterNotices(String version, Queue queue) {
    this.version = version;
    this.queue = queue;
  }

  /** Returns the present notices. */
  public List<String> list() {
    List<String> all = new ArrayList<>();
    String olderNodes = queue.olderNodes();
    if (!olderNodes.isEmpty()) {
      all.add(
          "new features of version "
              + version
              + " are disabled until these nodes are upgraded: "
              + olderNodes);
    }
    queue
        .assignment()
        .map(NodeAssignment::notUnderstood)
        .filter(problems -> !problems.isEmpty())
        .ifPresent(
            problems ->
                all.add(
                    "this node does not support all settings of the cluster document and does not"
                        + " deliver for the zones that use them; upgrade this node: "
                        + problems));
    for (Member member : queue.members().present()) {
      String obstacle = queue.members().obstacle(member.name());
      if (member.state() != Member.State.ACTIVE && !obstacle.isEmpty()) {
        all.add(
            "node "
                + member.name()
                + (member.state() == Member.State.JOINING ? " joins" : " leaves")
                + " the cluster and waits: "
                + obstacle);
      }
    }
    all.addAll(queue.health().unequalSettings());
    queue
        .health()
        .logTimeAhead()
        .ifPresent(
            ahead ->
                all.add(
                    "the time of the queue is "
                        + ahead.toSeconds()
                        + " s ahead, because clocks were set back; it runs a tenth slower until it is right"));
    queue
        .settings()
        .ifPresent(document -> all.addAll(ChangeSafety.unowned(document, queue.cluster())));
    queue
        .documentConfirmation()
        .pending()
        .map(
            pending -> DocumentRpcs.describe(pending) + "; to keep it, run mailraft config confirm")
        .ifPresent(all::add);
    return all;
  }
}
