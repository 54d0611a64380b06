package io.mailraft.queue.control;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.stored.StoredDrains;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Draining nodes. They are one entry of the key-value store, so that two operators cannot drain the
 * last two nodes of a zone at the same time. Immutable.
 *
 * @param all drains by the name of their node, including those that ended with their process
 */
public record NodeDrains(Map<String, NodeDrain> all) {
  /** Namespace in the key-value store. */
  public static final Namespace<NodeDrains> NAMESPACE =
      Namespace.of("drains", StoredDrains.parser(), EntryBackup.BACKUP_OMITTED)
          .as(NodeDrains::of, NodeDrains::stored);

  /** Key of the only entry. */
  public static final String KEY = "drains";

  /** No node drains. */
  public static final NodeDrains NONE = new NodeDrains(Map.of());

  private static final NodeDrain JOINING = new NodeDrain("mailraft", "the node joins", 0, 0);
  private static final NodeDrain REMOVING = new NodeDrain("mailraft", "the node is removed", 0, 0);

  public NodeDrains {
    all = Map.copyOf(all);
  }

  private static NodeDrains of(StoredDrains stored) {
    Map<String, NodeDrain> all = new HashMap<>();
    stored.getNodesMap().forEach((node, drain) -> all.put(node, NodeDrain.of(drain)));
    return new NodeDrains(all);
  }

  private StoredDrains stored() {
    StoredDrains.Builder stored = StoredDrains.newBuilder();
    new TreeMap<>(all).forEach((node, drain) -> stored.putNodes(node, drain.stored()));
    return stored.build();
  }

  /** Returns the same drains with another one for a node. */
  public NodeDrains with(String node, NodeDrain drain) {
    Map<String, NodeDrain> next = new HashMap<>(all);
    next.put(node, drain);
    return new NodeDrains(next);
  }

  /** Returns the same drains without that for a node. */
  public NodeDrains without(String node) {
    Map<String, NodeDrain> next = new HashMap<>(all);
    next.remove(node);
    return new NodeDrains(next);
  }

  /**
   * Returns the drains that apply to the present processes of these nodes. Nodes that join or leave
   * the cluster drain, too.
   */
  Map<String, NodeDrain> active(Map<String, NodeRecord> nodes, MemberList members) {
    Map<String, NodeDrain> active = new HashMap<>();
    members.names(Member.State.JOINING).forEach(name -> active.put(name, JOINING));
    members.names(Member.State.REMOVING).forEach(name -> active.put(name, REMOVING));
    all.forEach((name, drain) -> {
      NodeRecord node = nodes.get(name);
      if (node != null && drain.appliesTo(node)) {
        active.putIfAbsent(name, drain);
      }
    });
    return Map.copyOf(active);
  }
}
