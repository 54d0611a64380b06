package io.mailraft.admin.document;

import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.SenderRule;
import io.mailraft.config.feedback.TrustedReporters;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.events.webhook.EndpointAddresses;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.Account;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether a new cluster document would stop mail by mistake. The author can override the
 * result.
 */
final class ChangeSafety {
  private static final int NAMED_MAX = 10;

  private ChangeSafety() {}

  /**
   * Returns why a document is probably a mistake; empty if it is not.
   *
   * @param before zones of the current document
   * @param current settings of the current document; empty if they are unknown
   */
  static Optional<String> objection(
      Set<String> before,
      Optional<ClusterDocumentSettings> current,
      ClusterDocumentSettings next,
      ClusterState cluster) {
    Set<String> removed = new TreeSet<>(before);
    removed.removeAll(next.zones().keySet());
    List<String> problems = new ArrayList<>();
    if (2 * removed.size() > before.size()) {
      problems.add(
          "the document removes %d of %d zones: %s"
              .formatted(removed.size(), before.size(), named(removed.stream().toList())));
    }
    List<String> unknown = unknownNodes(next, cluster);
    current.ifPresent(settings -> unknown.removeAll(unknownNodes(settings, cluster)));
    problems.addAll(unknown);
    List<String> unserved = unserved(next, cluster);
    // During an outage, changes that do not concern the unserved zones need no --force.
    current.ifPresent(settings -> unserved.removeAll(unserved(settings, cluster)));
    problems.addAll(unserved);
    return problems.isEmpty() ? Optional.empty() : Optional.of(String.join("\n", problems));
  }

  /** Returns one line for each new reference to a secret that does not exist. */
  static List<String> missingSecrets(
      Optional<ClusterDocumentSettings> current,
      ClusterDocumentSettings next,
      Predicate<String> exists) {
    Map<String, String> names = new LinkedHashMap<>(next.secretNames());
    current.ifPresent(settings -> names.entrySet().removeAll(settings.secretNames().entrySet()));
    return names.entrySet().stream()
        .filter(reference -> !exists.test(reference.getValue()))
        .map(reference ->
            "%s: there is no secret '%s'; store it first: %s"
                .formatted(
                    reference.getKey(),
                    reference.getValue(),
                    ShellCommand.of("mailraft secret set %s", reference.getValue())))
        .toList();
  }

  /** Returns one line for each zone that accounts have by name, and that a document lacks. */
  static List<String> missingZones(ClusterDocumentSettings settings, Stream<Account> accounts) {
    SetMultimap<String, String> users = TreeMultimap.create();
    accounts.forEach(account ->
        Stream.concat(
                account.limits().policy().ownZone().stream(), account.limits().zones().stream())
            .filter(zone -> !settings.zones().containsKey(zone))
            .forEach(zone -> users.put(zone, account.name())));
    return users.keySet().stream()
        .map(zone ->
            "the document has no zone %s, so the mail of these accounts waits or is refused: %s; change them with mailraft account set"
                .formatted(zone, named(List.copyOf(users.get(zone)))))
        .toList();
  }

  /** Returns one line for each new or changed webhook to which no request can be sent. */
  static List<String> refusedWebhooks(
      Optional<ClusterDocumentSettings> current, ClusterDocumentSettings next) {
    Map<String, WebhookConfig> changed = new LinkedHashMap<>(next.webhooks().endpoints());
    current.ifPresent(
        settings -> changed.entrySet().removeAll(settings.webhooks().endpoints().entrySet()));
    return changed.values().stream()
        .flatMap(webhook ->
            EndpointAddresses.problem(webhook).stream()
                .map(problem -> "webhooks.endpoints.%s.url: %s".formatted(webhook.name(), problem)))
        .toList();
  }

  /** Returns one line for each zone that no live node can serve. */
  static List<String> unserved(ClusterDocumentSettings next, ClusterState cluster) {
    Assignments planned = Assignments.planned(cluster, next);
    List<String> problems = new ArrayList<>();
    for (ZoneConfig zone : next.zones().values()) {
      if (planned.zones().getOrDefault(zone.name(), List.of()).isEmpty()) {
        problems.add("no live node can serve zone " + zone.name() + ": " + reason(zone, cluster));
      }
    }
    return problems;
  }

  /** Returns one line for each pool that names a node which is not in the cluster. */
  private static List<String> unknownNodes(ClusterDocumentSettings settings, ClusterState cluster) {
    List<String> problems = new ArrayList<>();
    for (ZoneConfig zone : settings.zones().values()) {
      List<String> missing =
          zone.pool().sources().stream()
              .filter(PoolSource::isNode)
              .map(PoolSource::id)
              .filter(node -> !cluster.nodes().containsKey(node))
              .toList();
      if (!missing.isEmpty()) {
        problems.add(
            "the pool of zone %s names %s, but the cluster has the nodes %s"
                .formatted(
                    zone.name(),
                    named(missing),
                    named(cluster.nodes().keySet().stream().sorted().toList())));
      }
    }
    return problems;
  }

  /**
   * Returns one line for each pool with addresses that no node has, live or not, or with unknown
   * nodes. The other sources of the pool send all of its mail, so nobody would notice a typing
   * error. A further line names addresses that nodes list, but that no live node has.
   */
  static List<String> unowned(ClusterDocumentSettings settings, ClusterState cluster) {
    Set<String> owned =
        cluster.nodes().values().stream()
            .flatMap(node -> node.addresses().getSourcesList().stream())
            .collect(Collectors.toSet());
    Set<String> absent = absentEverywhere(cluster);
    List<String> problems = unknownNodes(settings, cluster);
    for (ZoneConfig zone : settings.zones().values()) {
      List<String> missing =
          zone.pool().sources().stream()
              .filter(source -> !source.isNode() && source.proxy().isEmpty())
              .map(PoolSource::id)
              .filter(address -> !owned.contains(address) && !absent.contains(address))
              .toList();
      if (!missing.isEmpty()) {
        problems.add(
            ("no node has %s of the pool of zone %s so far. If a machine has the address, its node"
                    + " takes it seconds after the change (a loopback address only from node.addresses)."
                    + " Otherwise add it to a machine, or correct the pool")
                .formatted(named(missing), zone.name()));
      }
      List<String> awaited =
          zone.pool().sources().stream().map(PoolSource::id).filter(absent::contains).toList();
      if (!awaited.isEmpty()) {
        problems.add(
            "the machine of no live node has %s of the pool of zone %s; add the address to a machine"
                .formatted(named(awaited), zone.name()));
      }
    }
    return problems;
  }

  /** Returns the addresses of {@code node.addresses} that no live node has on its machine. */
  private static Set<String> absentEverywhere(ClusterState cluster) {
    Set<String> absent = new HashSet<>();
    cluster
        .nodes()
        .values()
        .forEach(node -> absent.addAll(node.addresses().getAbsentSourcesList()));
    cluster.nodes().values().stream()
        .filter(NodeRecord::live)
        .forEach(node -> node.addresses().getSourcesList().forEach(absent::remove));
    return absent;
  }

  private static String reason(ZoneConfig zone, ClusterState cluster) {
    if (cluster.nodes().values().stream().noneMatch(NodeRecord::live)) {
      return "no node is live";
    }
    if (zone.pool().sources().isEmpty()) {
      Set<String> suspended = cluster.targets().active(Kind.SOURCE);
      return "all addresses of the live nodes belong to pools"
          + (suspended.isEmpty() ? "" : " or are suspended")
          + " ("
          + named(
              cluster.nodes().values().stream()
                  .filter(NodeRecord::live)
                  .map(node ->
                      node.name() + ": " + String.join(" ", node.addresses().getSourcesList()))
                  .sorted()
                  .toList())
          + "); give the zone a pool, or add another address to node.addresses of a node";
    }
    List<String> sources = zone.pool().sources().stream().map(PoolSource::id).toList();
    List<String> stopped =
        cluster.nodes().values().stream()
            .filter(node -> !node.live())
            .filter(node ->
                sources.contains(node.name())
                    || node.addresses().getSourcesList().stream().anyMatch(sources::contains))
            .map(NodeRecord::name)
            .sorted()
            .toList();
    List<String> suspended =
        sources.stream()
            .filter(source -> cluster.targets().find(Kind.SOURCE, source).isPresent())
            .toList();
    List<String> absent = sources.stream().filter(absentEverywhere(cluster)::contains).toList();
    List<String> remedies = new ArrayList<>();
    if (!absent.isEmpty()) {
      remedies.add("add " + named(absent) + " to the machine of a node");
    }
    if (!suspended.isEmpty()) {
      remedies.add("resume the suspended source " + named(suspended));
    }
    if (!stopped.isEmpty()) {
      remedies.add("start " + named(stopped));
    }
    return "its pool needs "
        + named(sources)
        + (remedies.isEmpty()
            ? sources.stream().anyMatch(cluster.nodes()::containsKey)
                ? "; all addresses of this node are suspended, or belong to pools that name them"
                : "; add one of these addresses to node.addresses of the node that has it"
            : "; "
                + String.join(", or ", remedies)
                + ", or add an address of a live node to the pool");
  }

  private static String named(List<String> names) {
    int others = names.size() - NAMED_MAX;
    return names.stream().limit(NAMED_MAX).collect(Collectors.joining(", "))
        + (others > 0 ? " and " + others + " more" : "");
  }

  /** Returns a line for each action that no complaint by mail can start. */
  static List<String> withoutReporters(ClusterDocumentSettings settings) {
    if (settings
        .reports()
        .filter(reports -> !reports.trusted().equals(TrustedReporters.NONE))
        .isPresent()) {
      return List.of();
    }
    return settings.senderRules().stream()
        .filter(rule -> rule.when() == SenderRule.Trigger.COMPLAINTS && rule.isSanction())
        .map(rule ->
            "complaints that arrive by mail cannot start the action %s; name your feedback loops in reports.trusted"
                .formatted(rule.action().id()))
        .distinct()
        .toList();
  }
}
