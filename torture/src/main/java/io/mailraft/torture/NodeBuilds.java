package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeLauncher;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Builds that the nodes run: this one, or an older one with which all nodes start.
 *
 * <p>Nodes can return to the older build only while a member runs it. Therefore, one of the first
 * members keeps it until {@link #allowLast}. Nodes that join later do not count, because they can
 * leave again. Thread-safe.
 */
final class NodeBuilds implements NodeLauncher {
  private final NodeLauncher present;
  private final Optional<NodeLauncher> older;
  private final Set<String> firstMembers;

  /** Names of the nodes that run this build. */
  private final Set<String> upgraded = new HashSet<>();

  /** First members that have left the cluster and will join again. */
  private final Set<String> absent = new HashSet<>();

  private boolean lastAllowed;

  /**
   * @param firstMembers names of the members at first
   */
  NodeBuilds(NodeLauncher present, Optional<NodeLauncher> older, Collection<String> firstMembers) {
    this.present = present;
    this.older = older;
    this.firstMembers = Set.copyOf(firstMembers);
  }

  @Override
  public ProcessBuilder launch(Path configFile, List<String> javaOptions) {
    String file = configFile.getFileName().toString();
    String node = file.substring(0, file.lastIndexOf('.'));
    NodeLauncher launcher = isUpgraded(node) ? present : older.orElse(present);
    return launcher.launch(configFile, javaOptions);
  }

  synchronized boolean isUpgraded(String node) {
    return older.isEmpty() || upgraded.contains(node);
  }

  /**
   * Selects the other build for the next start of a node. Returns false if the node must keep the
   * older one.
   */
  synchronized boolean change(String node) {
    if (upgraded.remove(node)) {
      return true;
    }
    return !isLastOlder(node) && upgraded.add(node);
  }

  /**
   * Records that a member leaves the cluster for some time. Returns false if it must stay, because
   * it is the last one with the older build.
   */
  synchronized boolean leave(String node) {
    if (older.isPresent() && isLastOlder(node)) {
      return false;
    }
    absent.add(node);
    return true;
  }

  /** Records that a node has joined the cluster. */
  synchronized void joined(String node) {
    absent.remove(node);
  }

  /** Allows that the last member with the older build is upgraded. */
  synchronized void allowLast() {
    lastAllowed = true;
  }

  private boolean isLastOlder(String node) {
    return !lastAllowed
        && firstMembers.stream()
            .filter(member -> !member.equals(node))
            .allMatch(member -> upgraded.contains(member) || absent.contains(member));
  }
}
