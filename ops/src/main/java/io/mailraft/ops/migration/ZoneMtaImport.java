package io.mailraft.ops.migration;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Import of the settings of ZoneMTA. */
public final class ZoneMtaImport {
  private static final Set<String> LOOPBACK = Set.of("127.0.0.1", "::1", "localhost");

  /** Keys that a cluster does not need. */
  private static final Set<String> NOT_NEEDED =
      Set.of(
          "name",
          "ident",
          "user",
          "group",
          "dbs",
          "queueServer",
          "corePluginsPath",
          "pluginsPath",
          "uploads",
          "mtaSts",
          "dkim",
          "bouncesFile",
          "blacklist",
          "bounces",
          "maildrop",
          "api.maildrop");

  private final ZoneMtaKeys keys;
  private final ImportedSettings result = new ImportedSettings();

  private ZoneMtaImport(JsonNode settings) {
    this.keys = new ZoneMtaKeys(settings);
  }

  /**
   * Converts the settings in a directory.
   *
   * @throws IOException if a file cannot be read or is invalid; the message names it
   */
  public static ImportedSettings read(Path directory) throws IOException {
    ZoneMtaImport imported = new ZoneMtaImport(ZoneMtaSettings.read(directory));
    imported.run();
    return imported.result.checked();
  }

  private void run() {
    listeners();
    http();
    zones();
    domains();
    queue();
    new ZoneMtaPlugins(keys, result).run();
    for (String key : keys.unread()) {
      String top = key.contains(".") ? key.substring(0, key.indexOf('.')) : key;
      result.missing(
          key,
          NOT_NEEDED.contains(top) || NOT_NEEDED.contains(key) ? "not needed" : "no counterpart");
    }
  }

  private void listeners() {
    List<Object> listeners = new ArrayList<>();
    for (String name : keys.names("smtpInterfaces")) {
      String path = "smtpInterfaces." + name;
      if (!keys.flag(path, "enabled", true)) {
        keys.skip(path);
        continue;
      }
      Map<String, Object> listener = new LinkedHashMap<>();
      listener.put("name", name);
      String host = keys.text(path, "host").orElse("0.0.0.0");
      listener.put("listen", host + ":" + keys.text(path, "port").orElse("2525"));
      keys.number(path, "maxSize").ifPresent(size -> listener.put("maxMessageBytes", size));
      keys.number(path, "maxRecipients").ifPresent(count -> listener.put("maxRecipients", count));
      boolean needsLogin = keys.flag(path, "authentication", false);
      if (!needsLogin && !LOOPBACK.contains(host)) {
        result.task(
            "The listener "
                + name
                + " would serve everyone: set smtp.allow to the networks of its clients.");
      }
      if (needsLogin) {
        listener.put("auth", Map.of("required", true));
      } else if (keys.names("plugins").contains(ZoneMtaPlugins.HTTP_AUTH)) {
        // Otherwise the hook would make the listener require accounts.
        listener.put("auth", Map.of("required", false));
      }
      boolean implicit = keys.flag(path, "secure", false);
      if (keys.flag(path, "starttls", false) || implicit) {
        tls(path, name, implicit, listener);
      }
      if (keys.flag(path, "useProxy", false)) {
        result.task(
            "The listener " + name + " is behind a proxy: set smtp.proxies to its network.");
      }
      var _ = keys.text(path, "processes");
      listeners.add(listener);
    }
    if (!listeners.isEmpty()) {
      result.node().set(listeners, "smtp");
    }
  }

  private void tls(String path, String name, boolean implicit, Map<String, Object> listener) {
    Map<String, Object> tls = new LinkedHashMap<>();
    keys.text(path, "cert").ifPresent(file -> tls.put("certificate", file));
    keys.text(path, "key").ifPresent(file -> tls.put("key", file));
    if (tls.size() < 2) {
      result.task("The listener " + name + " needs a certificate for TLS: smtp.tls.");
      return;
    }
    if (implicit) {
      tls.put("implicit", true);
    }
    listener.put("tls", tls);
  }

  private void http() {
    keys.text("api", "port")
        .ifPresent(
            port ->
                result
                    .node()
                    .set(
                        keys.text("api", "host").orElse("127.0.0.1") + ":" + port,
                        "http",
                        "listen"));
    if (keys.text("api", "host").filter(host -> !LOOPBACK.contains(host)).isPresent()) {
      result.task("Clients of the API on other machines need an account, or http.anonymous.");
    }
    for (String key : List.of("hostname", "user", "pass")) {
      var _ = keys.text("api", key);
    }
  }

  private void zones() {
    for (String name : keys.names("zones")) {
      String path = "zones." + name;
      if (keys.flag(path, "disabled", false)) {
        keys.skip(path);
        continue;
      }
      String zone = name.toLowerCase(Locale.ROOT);
      SettingsTree tree = result.cluster();
      long processes = keys.number(path, "processes").orElse(1L);
      tree.set(
          processes * keys.number(path, "connections").orElse(5L), "zones", zone, "connections");
      keys.text(path, "host").ifPresent(host -> tree.set(host, "zones", zone, "host"));
      keys.number(path, "port").ifPresent(port -> tree.set(port, "zones", zone, "port"));
      if (keys.flag(path, "secure", false)) {
        tree.set(true, "zones", zone, "implicitTls");
      }
      if (keys.flag(path, "requireTLS", false)) {
        tree.set("require", "zones", zone, "tls");
      } else if (keys.flag(path, "ignoreTLS", false)) {
        tree.set("none", "zones", zone, "tls");
      }
      boolean prefersIpv6 = keys.flag(path, "preferIPv6", false);
      if (keys.flag(path, "ignoreIPv6", false)) {
        tree.set("never", "zones", zone, "ipv6");
      } else if (prefersIpv6) {
        tree.set("prefer", "zones", zone, "ipv6");
      }
      keys.text(path, "auth.user")
          .ifPresent(
              user -> {
                String secret = "relay-" + zone;
                tree.set(user, "zones", zone, "auth", "user");
                tree.set(secret, "zones", zone, "auth", "secret");
                result.task(
                    "Store the password of " + path + ".auth: mailraft secret set " + secret);
              });
      var _ = keys.text(path, "auth.pass");
      String[] receiver = {"zones", zone, "receivers", "default"};
      keys.number(path, "connectionCache.ttl")
          .ifPresent(
              seconds -> tree.set(seconds + "s", SettingsTree.below(receiver, "idleTimeout")));
      keys.number(path, "connectionCache.reuseCount")
          .ifPresent(
              count -> tree.set(count, SettingsTree.below(receiver, "maxMessagesPerConnection")));
      throttle(path, zone, processes);
      for (String key : List.of("senderDomains", "recipientDomains", "originAddresses")) {
        List<String> values = keys.texts(path, key);
        if (!values.isEmpty()) {
          tree.set(values, "zones", zone, key);
        }
      }
      for (String header : keys.names(path + ".routingHeaders")) {
        keys.text(path + ".routingHeaders", header)
            .ifPresent(value -> tree.set(value, "zones", zone, "routingHeaders", header));
      }
      new ZoneMtaPool(keys, result).pool(path, zone);
    }
  }

  /** Converts a rate of each connection to one of the whole zone. */
  private void throttle(String path, String zone, long processes) {
    keys.text(path, "throttling")
        .ifPresent(
            text -> {
              String[] parts = text.strip().split("[^0-9a-z]+", -1);
              String unit = parts[parts.length - 1].replaceAll("s$", "");
              if (parts[0].matches("[0-9]{1,8}") && unit.matches("second|minute|hour")) {
                long connections = keys.number(path, "connections").orElse(5L) * processes;
                result
                    .cluster()
                    .set(
                        Long.parseLong(parts[0]) * connections + "/" + unit,
                        "zones",
                        zone,
                        "throttle");
                result.task(
                    "The throttle of the zone "
                        + zone
                        + " is the sum of all its connections. Check whether you want that much.");
              } else {
                result.missing(path + ".throttling", "this is no rate: " + text);
              }
            });
  }

  private void domains() {
    for (String domain : keys.names("domainConfig")) {
      String path = "domainConfig." + domain;
      keys.number(path, "maxConnections")
          .ifPresent(
              limit -> {
                result.cluster().set(limit, "receivers", domain, "connections");
                result.cluster().set("zone", "receivers", domain, "per");
              });
      var _ =
          keys.texts(path, "disabledAddresses").isEmpty() && keys.skip(path + ".disabledAddresses");
    }
  }

  private void queue() {
    keys.number("queue", "maxQueueTime")
        .ifPresent(
            millis ->
                result
                    .node()
                    .set(PostfixDelivery.duration(millis / 1000), "delivery", "expireAfter"));
    if (keys.text("queue", "defaultZone").filter(zone -> !zone.equals("default")).isPresent()) {
      result.task("Rename the zone in queue.defaultZone to default.");
    }
    for (String key : List.of("instanceId", "collection", "gfs", "disableGC", "logQueuePolling")) {
      var _ = keys.text("queue", key);
    }
    List<String> servers = keys.texts("dns", "nameservers");
    if (!servers.isEmpty()) {
      result.node().set(servers, "dns", "servers");
    }
    var _ = keys.text("dns", "caching");
    var _ = keys.text("dns", "cacheTTL");
    if (keys.flag("dns", "blockLocalAddresses", false)) {
      result
          .node()
          .set(
              List.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"),
              "delivery",
              "refusedNetworks");
    }
    keys.text("log", "level")
        .ifPresent(
            level ->
                result
                    .node()
                    .set(level.matches("silly|verbose") ? "debug" : level, "log", "level"));
  }
}
