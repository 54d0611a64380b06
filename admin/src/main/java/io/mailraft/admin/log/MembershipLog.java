package io.mailraft.admin.log;

import io.mailraft.queue.control.NodeRecord;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Log of other nodes that go down and return. Not thread-safe. */
final class MembershipLog {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipLog.class);

  private final String self;
  private Optional<Map<String, NodeRecord>> last = Optional.empty();

  /**
   * @param self name of this node, which logs its own lease elsewhere
   */
  MembershipLog(String self) {
    this.self = self;
  }

  /**
   * Logs the changes since the last call. The first call logs nothing.
   *
   * @param nodes every node that ever joined, by name
   */
  void update(Map<String, NodeRecord> nodes) {
    last.ifPresent(before ->
        nodes.forEach((name, node) -> {
          if (!name.equals(self)) {
            log(Optional.ofNullable(before.get(name)), node);
          }
        }));
    last = Optional.of(nodes);
  }

  private static void log(Optional<NodeRecord> before, NodeRecord node) {
    boolean wasLive = before.filter(NodeRecord::live).isPresent();
    if (!node.live()) {
      if (wasLive) {
        LOG.atWarn().addKeyValue("node", node.name()).log("node is down");
      }
    } else if (before.filter(old -> old.epoch() == node.epoch()).isEmpty()) {
      LOG.atInfo()
          .addKeyValue("node", node.name())
          .addKeyValue("version", node.addresses().getVersion())
          .log(wasLive ? "node restarted" : "node is up");
    }
  }
}
