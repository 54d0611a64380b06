package io.mailraft.queue.replica;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.DocumentKeys;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.NewerFormatException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.group.RecordFilter;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Filter that keeps records, fields and values out of the logs until every node that ever joined
 * supports them (docs/internals/format-changes.md).
 *
 * <p>A node announces its format level when it joins.
 */
public final class RecordCompatibility implements RecordFilter {
  private final Supplier<? extends Collection<NodeRecord>> nodes;

  /**
   * @param nodes returns all nodes that ever joined
   */
  RecordCompatibility(Supplier<? extends Collection<NodeRecord>> nodes) {
    this.nodes = nodes;
  }

  /** Adds the supported format level to the addresses of a joining node. */
  public static NodeAddresses withLevel(NodeAddresses addresses) {
    return addresses.toBuilder().setLevel(Formats.LEVEL).build();
  }

  @Override
  public Record admit(Record record, int level) throws OlderNodeException, BusyException {
    if (record.hasRaiseLevel()) {
      return record; // Proposed only once every node supports the level; apply checks that again.
    }
    try {
      if (record.hasSetDocument() && level < Formats.LEVEL) {
        checkDocument(record.getSetDocument().getYaml(), level);
      }
      return Formats.reduce(record, level);
    } catch (NewerFormatException e) {
      String feature = String.valueOf(e.getMessage());
      String older = nodesBelow(e.level());
      if (!older.isEmpty()) {
        throw new OlderNodeException(
            "not all nodes support " + feature + "; upgrade " + older + " first");
      }
      throw new BusyException(
          "the upgrade of the cluster is not complete yet; retry in a few seconds to use "
              + feature);
    }
  }

  private static void checkDocument(String yaml, int level)
      throws NewerFormatException, OlderNodeException {
    try {
      List<DocumentKeys.NewKey> newer =
          ClusterDocumentYaml.newerThan(level, yaml, "cluster document");
      if (!newer.isEmpty()) {
        throw new NewerFormatException(
            newer.getFirst().level(),
            newer.stream()
                .map(DocumentKeys.NewKey::text)
                .collect(Collectors.joining(", ", "these keys of the cluster document: ", "")));
      }
    } catch (ConfigException e) {
      throw new OlderNodeException(
          "this version of Mailraft does not understand the cluster document; upgrade this node"
              + " first:\n"
              + e.getMessage());
    }
  }

  /**
   * Returns the nodes, with their versions, that are too old for the newest format level; empty if
   * there are none.
   */
  public String olderNodes() {
    return nodesBelow(Formats.LEVEL);
  }

  private String nodesBelow(int level) {
    return nodes.get().stream()
        .filter(node -> node.addresses().getLevel() < level)
        .map(node -> node.name() + " (version " + node.addresses().getVersion() + ")")
        .sorted()
        .collect(Collectors.joining(", "));
  }
}
