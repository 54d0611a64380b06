package io.mailraft.node;

import io.mailraft.config.LoadedConfig;
import io.mailraft.config.document.UnappliedEdits;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Comparison of a cluster with the settings that count only at its first start: the keys of the
 * cluster document, the shards, the replicas and the peers.
 *
 * <p>Commands change the cluster, so a setting that differs from it is no mistake by itself. It is
 * one if it also differs from its <em>baseline</em>: the value that the setting had when it last
 * agreed with the cluster. The record has the baselines, and a copy of the current document.
 */
final class FirstStartSettings {
  /** Key of the record with the current document. */
  static final String DOCUMENT = "document";

  private static final String BASELINE = "baseline";
  private static final String SHARDS = "cluster.shards";
  private static final String REPLICAS = "cluster.replicas";
  private static final String PEERS = "cluster.peers.";
  private static final String REASON = "the cluster uses this only at its first start";

  private final LoadedConfig loaded;
  private final String options;
  private final Map<String, String> record;
  private final List<IneffectiveSetting> ineffective = new ArrayList<>();
  private final Set<String> appliedByRestart = new HashSet<>();

  /**
   * Compares the settings.
   *
   * @param previous the record of the previous comparison, with the current {@link #DOCUMENT}
   * @param options end of a proposed command that selects the node; can be empty
   * @throws ConfigException if the record is damaged
   */
  FirstStartSettings(
      LoadedConfig loaded,
      Map<String, String> previous,
      MemberList members,
      int shards,
      String options)
      throws ConfigException {
    this.loaded = loaded;
    this.options = options;
    this.record = new HashMap<>(previous);
    compareDocument();
    compareShards(shards);
    compareReplicas(members.placement().replicas());
    comparePeers(members);
  }

  /** Returns whether not even a restart applies a key. */
  boolean covers(String key) {
    return key.equals(SHARDS)
        || key.equals(REPLICAS)
        || (key.startsWith(PEERS) && !appliedByRestart.contains(key));
  }

  static boolean isComplete(Map<String, String> record) {
    return record.containsKey(BASELINE) && record.containsKey(DOCUMENT);
  }

  /**
   * Returns the record of a node that has none, from the history of the cluster document. A value
   * that one of its versions has is no mistake.
   *
   * @param versions all stored versions, the oldest first; at least one
   */
  static Map<String, String> derive(LoadedConfig loaded, List<ClusterDocument> versions)
      throws ConfigException, IOException {
    String settings = loaded.config().documentYaml();
    ClusterDocument oldest = versions.getFirst();
    // Otherwise, the version is from a backup, or from an earlier node with this name.
    boolean isAfterFirstUse =
        oldest.stampMillis() >= DataDirectoryLock.firstUseMillis(loaded.config().node().dataDir());
    String baseline;
    if (isAfterFirstUse && oldest.version() > 1) {
      baseline = settings; // The history does not show what they were at the first start.
    } else if (isAfterFirstUse && oldest.author().equals(loaded.config().node().id())) {
      baseline = oldest.yaml();
    } else {
      // Settings that only repeat defaults ask for nothing.
      baseline = UnappliedEdits.of("", settings, "").baseline();
    }
    for (ClusterDocument version : versions) {
      baseline = UnappliedEdits.of(baseline, settings, version.yaml()).baseline();
    }
    return Map.of(BASELINE, baseline, DOCUMENT, versions.getLast().yaml());
  }

  /** Returns the record for the next comparison. */
  Map<String, String> record() {
    return Map.copyOf(record);
  }

  List<IneffectiveSetting> ineffective() {
    return List.copyOf(ineffective);
  }

  private void compareDocument() throws ConfigException {
    UnappliedEdits edits =
        UnappliedEdits.of(
            record.getOrDefault(BASELINE, ""),
            loaded.config().documentYaml(),
            record.getOrDefault(DOCUMENT, ""));
    // A part of an edit does not become the baseline, so that the operator can undo the whole edit.
    if (edits.keys().isEmpty()) {
      record.put(BASELINE, edits.baseline());
    } else {
      ineffective.add(
          new IneffectiveSetting(
              IneffectiveSetting.subject(edits.keys()),
              "files and variables set the cluster document only at the first start of the cluster",
              edits
                      .patch()
                      .map(patch ->
                          "undo the change, or run: "
                              + ShellCommand.of("mailraft config apply --patch %s", patch))
                      .orElse("undo the change, or repeat it in: mailraft config edit")
                  + options));
    }
  }

  private void compareShards(int shards) {
    int wanted = loaded.config().cluster().shards();
    record.putIfAbsent(SHARDS, String.valueOf(Math.min(wanted, shards)));
    compare(
        SHARDS,
        wanted,
        wanted == shards,
        wanted > shards && wanted <= ClusterMembers.SHARDS_MAX
            ? run(ShellCommand.of("mailraft shard increase --to %s", wanted))
            : "undo the change: the cluster has %d shards, and can only add some, up to %d"
                .formatted(shards, ClusterMembers.SHARDS_MAX));
  }

  private void compareReplicas(int replicas) {
    int wanted = loaded.config().cluster().replicas();
    record.putIfAbsent(
        REPLICAS, String.valueOf(replicas == ClusterConfig.REPLICAS ? replicas : wanted));
    compare(
        REPLICAS,
        wanted,
        wanted == replicas,
        run(ShellCommand.of("mailraft shard set-replicas %s", wanted)));
  }

  private void comparePeers(MemberList members) {
    Map<String, HostPort> peers = loaded.config().cluster().peers();
    List<String> recorded =
        record.keySet().stream()
            .filter(key -> key.startsWith(PEERS))
            .map(key -> key.substring(PEERS.length()))
            .sorted()
            .toList();
    if (members.version() > 0) {
      peers.forEach((node, address) -> comparePeer(node, address, members.member(node)));
      return;
    }
    // Until a command changes the members, a start takes their addresses from the settings.
    peers.forEach((node, address) -> {
      if (recorded.isEmpty() || recorded.contains(node)) {
        record.put(PEERS + node, address.toString());
        appliedByRestart.add(PEERS + node);
      } else {
        comparePeer(node, address, Optional.empty());
      }
    });
    for (String node : recorded) {
      if (!peers.containsKey(node) && recorded.size() > 1) {
        String command = ShellCommand.of("mailraft node remove %s", node);
        ineffective.add(new IneffectiveSetting(PEERS + node, REASON, run(command)));
      }
    }
  }

  private void comparePeer(String node, HostPort address, Optional<Member> member) {
    if (member.isPresent()) {
      record.putIfAbsent(PEERS + node, address.toString());
    }
    compare(
        PEERS + node,
        address,
        member.filter(known -> known.address().equals(address)).isPresent(),
        member.filter(Member::isPresent).isPresent()
            ? "undo the change, or stop the node %s and run there: %s"
                .formatted(node, ShellCommand.of("mailraft node move %s", node + "=" + address))
            : "undo the change, and let the machine join with: "
                + ShellCommand.of("mailraft node token")
                + options);
  }

  private String run(String command) {
    return "undo the change, or run: " + command + options;
  }

  private void compare(String key, Object wanted, boolean agrees, String remedy) {
    Optional<Setting> given = loaded.given(key);
    if (agrees) {
      record.put(key, wanted.toString());
    } else if (given.isPresent() && !wanted.toString().equals(record.get(key))) {
      ineffective.add(new IneffectiveSetting(given.get().origin() + ": " + key, REASON, remedy));
    }
  }
}
