package io.mailraft.admin.document;

import io.mailraft.delivery.reply.ShippedRules;
import io.mailraft.queue.control.NodeRecord;
import java.util.Collection;

/** Agreement of the nodes on one version of the shipped rules for refusals. */
public final class RuleVersions {
  private RuleVersions() {}

  /**
   * Returns the newest version that every live node has. All nodes get the same result, because the
   * control group stores which versions each node has.
   */
  public static int common(Collection<NodeRecord> nodes) {
    return common(nodes, ShippedRules.OLDEST, ShippedRules.NEWEST);
  }

  /**
   * @param oldest oldest version that this program has
   * @param newest newest version that this program has
   */
  static int common(Collection<NodeRecord> nodes, int oldest, int newest) {
    int common =
        nodes.stream()
            .filter(NodeRecord::live)
            .mapToInt(node -> node.addresses().getReplyRules())
            .min()
            .orElse(newest);
    return Math.clamp(common, oldest, newest);
  }
}
