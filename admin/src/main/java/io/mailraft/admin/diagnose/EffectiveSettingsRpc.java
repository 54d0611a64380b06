package io.mailraft.admin.diagnose;

import io.grpc.Status;
import io.mailraft.admin.document.RuleVersions;
import io.mailraft.api.admin.EffectiveSetting;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.document.ReceiverProfiles;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.receiver.Automation;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.route.Route;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.NodeAssignment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Settings that are in force, each with its origin, for {@code mailraft config get --effective}.
 */
public final class EffectiveSettingsRpc {
  private static final int LOOKUP_SECONDS = 8;
  private static final String DEFAULT_ZONE = "default";
  private static final String NODE_SECTION = "delivery.";

  private final Supplier<List<Setting>> node;
  private final ClusterControl queue;
  private final RouteLookup routes;

  /**
   * @param node settings of this node
   */
  public EffectiveSettingsRpc(
      Supplier<List<Setting>> node, ClusterControl queue, RouteLookup routes) {
    this.node = node;
    this.queue = queue;
    this.routes = routes;
  }

  public EffectiveSettingsResponse handle(EffectiveSettingsRequest request) {
    List<Setting> settings = new ArrayList<>();
    if (request.getDomain().isEmpty()) {
      if (request.getZone().isEmpty()) {
        settings.addAll(node.get());
      }
      settings.addAll(ofDocument(request.getZone()));
    } else {
      settings.addAll(ofReceiver(request.getDomain(), request.getZone()));
    }
    EffectiveSettingsResponse.Builder response = EffectiveSettingsResponse.newBuilder();
    settings.forEach(setting ->
        response.addSettings(
            EffectiveSetting.newBuilder()
                .setKey(setting.key())
                .setValue(setting.value())
                .setOrigin(setting.origin())));
    return response.build();
  }

  /** Returns the settings of the cluster document, or only those of a zone. */
  private List<Setting> ofDocument(String zone) {
    if (!zone.isEmpty()) {
      var _ = zone(zone);
    }
    ClusterDocument document = queue.documents().present();
    String prefix = zone.isEmpty() ? "" : "zones." + zone + ".";
    try {
      return ClusterDocumentYaml.settings(document.yaml(), "cluster document " + document.version())
          .stream()
          .filter(setting -> setting.key().startsWith(prefix))
          .toList();
    } catch (ConfigException e) {
      throw Status.FAILED_PRECONDITION
          .withDescription("this node does not support the cluster document: " + e.getMessage())
          .asRuntimeException();
    }
  }

  private ZoneConfig zone(String name) {
    Map<String, ZoneConfig> zones =
        queue.settings().map(settings -> settings.zones()).orElse(Map.of());
    UnknownName.ZONE.check(name, zones.keySet());
    return Objects.requireNonNull(zones.get(name));
  }

  private List<Setting> ofReceiver(String text, String zoneName) {
    String domain =
        DomainName.of(text)
            .orElseThrow(() ->
                Status.INVALID_ARGUMENT
                    .withDescription(text + " is not a domain, like example.com")
                    .asRuntimeException());
    ZoneConfig zone = zone(zoneName.isEmpty() ? DEFAULT_ZONE : zoneName);
    NodeAssignment assignment = queue.assignment().orElseThrow();
    Route route =
        routes
            .find(zone, domain)
            .completeOnTimeout(
                new Route.Refused(SmtpReply.of(451, "4.4.3", "no answer from DNS")),
                LOOKUP_SECONDS,
                TimeUnit.SECONDS)
            .join();
    List<Setting> settings = new ArrayList<>();
    List<String> hosts = List.of();
    switch (route) {
      case Route.ToSite site -> {
        hosts = site.mxHosts();
        settings.add(
            new Setting(
                "hosts",
                site.hosts().stream().map(Route.Host::name).toList().toString(),
                site.fixed() ? "zones." + zone.name() + ".host" : "DNS"));
      }
      case Route.Refused refused ->
          settings.add(new Setting("hosts", "unknown: " + refused.reply().text(), "DNS"));
    }
    Map<String, Setting> known = new LinkedHashMap<>();
    for (ReceiverKey<?> key : ReceiverKey.ALL) {
      node.get().stream()
          .filter(setting -> setting.key().equals(NODE_SECTION + key.name()))
          .findFirst()
          .ifPresent(setting ->
              known.put(key.name(), new Setting(key.name(), setting.value(), setting.origin())));
    }
    int version = RuleVersions.common(queue.cluster().nodes().values());
    ReceiverResolver receivers =
        assignment.settings().receivers(zone, ReceiverProfiles.of(version), assignment.actions());
    for (Setting setting : receivers.describe(domain, hosts)) {
      Setting named =
          new Setting(
              setting.key(),
              setting.value(),
              "cluster document " + assignment.version() + ", " + setting.origin());
      if (known.replace(setting.key(), named) == null) {
        settings.add(named);
      }
    }
    for (Setting setting : receivers.describeProfile(hosts)) {
      Setting named =
          new Setting(
              setting.key(),
              setting.value(),
              "receiver profile " + version + ", " + setting.origin());
      Setting before = known.get(setting.key());
      if (before != null && before.origin().equals(Setting.DEFAULT)) {
        known.put(setting.key(), named);
      } else if (before == null
          && settings.stream().noneMatch(other -> other.key().equals(setting.key()))) {
        settings.add(named);
      }
    }
    ReceiverKey<Automation> automation = ReceiverKey.AUTOMATION;
    for (String limit : List.of("rate", "connections")) {
      if (settings.stream().noneMatch(setting -> setting.key().equals(limit))) {
        boolean hasDefault = limit.equals("connections") && zone.host().isEmpty();
        settings.add(
            new Setting(
                limit,
                hasDefault ? String.valueOf(Throttle.RECEIVER_CONNECTIONS) : "unlimited",
                Setting.DEFAULT));
      }
    }
    if (settings.stream().noneMatch(setting -> setting.key().equals(automation.name()))) {
      String rules = ReceiverSettings.BUILT_IN.get(automation).toString();
      settings.add(new Setting(automation.name(), rules, Setting.DEFAULT));
    }
    settings.addAll(known.values());
    return settings;
  }
}
