package io.mailraft.config;

import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.DeliveryConfig;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.node.MetricsConfig;
import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.node.QueueConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.ZoneConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Validated settings of one node, from {@code mailraft.yaml} and the defaults.
 *
 * @param node settings of this node only
 * @param cluster the cluster that the node belongs to
 * @param smtp SMTP listeners, in the order of the file, with distinct names; at least one
 * @param reportListener SMTP listener for bounces and complaints
 * @param http HTTP listener
 * @param consoleListener listener for the web console and the admin API; empty if they use {@code
 *     http}
 * @param metrics listener for metrics and health checks
 * @param unsubscribeListener public listener for one-click unsubscriptions
 * @param acmeListener address for the challenges of ACME; bound only while the cluster orders its
 *     certificate
 * @param acme {@code node.acme}: the authority if the cluster document names none
 * @param admin gRPC admin listener
 * @param dns name servers
 * @param document initial cluster document
 * @param documentYaml text of the initial cluster document: its keys from all sources
 * @param delivery settings of outbound delivery
 * @param queue limits of the replicated queue
 * @param access authentication of clients
 * @param log log settings
 */
public record MailraftConfig(
    NodeConfig node,
    ClusterConfig cluster,
    List<SmtpConfig> smtp,
    Optional<SmtpConfig> reportListener,
    HttpConfig http,
    Optional<HttpConfig> consoleListener,
    Optional<MetricsConfig> metrics,
    Optional<UnsubscribeListenerConfig> unsubscribeListener,
    HostPort acmeListener,
    Optional<AcmeSettings> acme,
    AdminConfig admin,
    DnsConfig dns,
    ClusterDocumentSettings document,
    String documentYaml,
    DeliveryConfig delivery,
    QueueConfig queue,
    AccessConfig access,
    LogConfig log) {

  public MailraftConfig {
    smtp = List.copyOf(smtp);
  }

  /**
   * Returns the file of the key that encrypts secrets. By default it is in the data directory.
   * Nodes on one machine that share a secret also share this key, so that no setting is needed.
   */
  public Path secretsKeyFile() {
    boolean isShared = cluster.peers().size() > 1 && cluster.tls().isEmpty();
    return node.secretsKeyFile()
        .orElseGet(() ->
            isShared
                ? cluster.secretFile().resolveSibling(cluster.name() + ".secrets.key")
                : node.dataDir().resolve("secrets.key"));
  }

  /** Returns the names of the listeners with TLS, like {@code smtp submission}, by certificate. */
  public Map<ListenerCertificate, List<String>> tlsListeners() {
    Map<String, Optional<ListenerCertificate>> all = new LinkedHashMap<>();
    smtp.forEach(listener -> all.put("smtp " + listener.name(), listener.tls()));
    all.put("reportListener", reportListener.flatMap(SmtpConfig::tls));
    all.put("http", http.tls());
    all.put("consoleListener", consoleListener.flatMap(HttpConfig::tls));
    all.put("unsubscribeListener", unsubscribeListener.flatMap(UnsubscribeListenerConfig::tls));
    Map<ListenerCertificate, List<String>> names = new LinkedHashMap<>();
    all.forEach((name, tls) ->
        tls.ifPresent(source -> names.computeIfAbsent(source, _ -> new ArrayList<>()).add(name)));
    return names;
  }

  /**
   * Returns the zones of the initial cluster document by name, in the order of the file; always
   * contains {@code default}.
   */
  public Map<String, ZoneConfig> zones() {
    return document.zones();
  }
}
