package io.mailraft.queue.replica;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.Record.KindCase;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.DocumentKeys;
import io.mailraft.config.quota.Quotas;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.raft.BusyException;
import io.mailraft.queue.raft.Formats;
import io.mailraft.queue.raft.NewerFormatException;
import io.mailraft.queue.raft.OlderNodeException;
import io.mailraft.queue.raft.group.RecordFilter;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Filter that keeps records, fields and values out of the logs until every node that ever joined
 * supports them (docs/internals/format-changes.md).
 *
 * <p>A node announces its format level when it joins. Nodes of the releases before format levels
 * announce the record kinds that they know.
 */
public final class RecordCompatibility implements RecordFilter {
  /** Record kinds that all nodes support, including those that announce no kinds. */
  private static final Set<KindCase> COMMON =
      EnumSet.of(
          KindCase.STORE_MESSAGE,
          KindCase.STORE_CHUNK,
          KindCase.DROP_UPLOADS,
          KindCase.CLAIM,
          KindCase.OUTCOMES,
          KindCase.RETURN_CLAIMS,
          KindCase.RELEASE,
          KindCase.FENCE,
          KindCase.JOIN_NODE,
          KindCase.RENEW,
          KindCase.EXPIRE_LEASE,
          KindCase.SET_DOCUMENT,
          KindCase.CHECKSUM);

  private final Supplier<? extends Collection<NodeRecord>> nodes;

  /**
   * @param nodes returns all nodes that ever joined
   */
  RecordCompatibility(Supplier<? extends Collection<NodeRecord>> nodes) {
    this.nodes = nodes;
  }

  /** Adds the supported record kinds and format level to the addresses of a joining node. */
  public static NodeAddresses withRecordKinds(NodeAddresses addresses) {
    List<Integer> kinds =
        Arrays.stream(KindCase.values())
            .filter(kind -> kind != KindCase.KIND_NOT_SET)
            .map(KindCase::getNumber)
            .toList();
    return addresses.toBuilder()
        .clearRecordKinds()
        .addAllRecordKinds(kinds)
        .setLevel(Formats.LEVEL)
        .build();
  }

  @Override
  public Record admit(Record record, int level) throws OlderNodeException, BusyException {
    if (record.hasRaiseLevel()) {
      return record; // Proposed only once every node supports the level; apply checks that again.
    }
    if (level == 0) {
      checkKinds(record);
    }
    try {
      if (record.hasSetDocument() && level < Formats.LEVEL) {
        checkDocument(record.getSetDocument().getYaml(), level);
      }
      return Formats.reduce(record, level);
    } catch (NewerFormatException e) {
      String feature = String.valueOf(e.getMessage());
      refuseForNodes(feature, node -> node.addresses().getLevel() < e.level());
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

  private void checkKinds(Record record) throws OlderNodeException {
    checkKind(record.getKindCase());
    // A document with reroutes makes the leaders of the shards write REROUTE records.
    if (record.getSetDocument().getReroutesCount() > 0) {
      checkKind(KindCase.REROUTE);
    }
    if (record.hasSetDocument()
        && !supports(KindCase.GRANT_QUOTA)
        && hasQuotas(record.getSetDocument().getYaml())) {
      checkKind(KindCase.GRANT_QUOTA);
    }
  }

  private void checkKind(KindCase kind) throws OlderNodeException {
    if (!COMMON.contains(kind) && kind != KindCase.KIND_NOT_SET) {
      refuseForNodes(Formats.feature(kind), node -> !supports(node, kind));
    }
  }

  private boolean supports(KindCase kind) {
    return nodes.get().stream().allMatch(node -> supports(node, kind));
  }

  private static boolean supports(NodeRecord node, KindCase kind) {
    return node.addresses().getRecordKindsList().contains(kind.getNumber());
  }

  private static boolean hasQuotas(String yaml) {
    try {
      return !ClusterDocumentYaml.parse(yaml, "cluster document").quotas().equals(Quotas.NONE);
    } catch (ConfigException e) {
      return true; // Unknown, so assume that the document has quotas.
    }
  }

  private void refuseForNodes(String feature, Predicate<NodeRecord> older)
      throws OlderNodeException {
    String names = names(older);
    if (!names.isEmpty()) {
      throw new OlderNodeException(
          "not all nodes support " + feature + "; upgrade " + names + " first");
    }
  }

  /**
   * Returns the nodes, with their versions, that are too old for the newest format level; empty if
   * there are none.
   */
  public String olderNodes() {
    return names(node -> node.addresses().getLevel() < Formats.LEVEL);
  }

  private String names(Predicate<NodeRecord> which) {
    return nodes.get().stream()
        .filter(which)
        .map(node -> node.name() + " (version " + version(node) + ")")
        .sorted()
        .collect(Collectors.joining(", "));
  }

  private static String version(NodeRecord node) {
    String version = node.addresses().getVersion();
    return version.isEmpty() ? "unknown" : version;
  }
}
