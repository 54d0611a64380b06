package io.mailraft.ops.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Import of the settings of ZoneMTA. */
public final class ZoneMtaImport {
  private static final Set<String> LOOPBACK = Set.of("127.0.0.1", "::1", "localhost");

  /** Keys whose loss allows no further recipient or client, and no weaker TLS. */
  private static final Map<String, String> HARMLESS =
      ImmutableMap.of(
          "name|ident|user|group|(core)?[pP]luginsPath|dbs\\..*|log\\..*|queueServer\\.(host|hostname|port)"
              + "|queue\\.(instanceId|collection|gfs|disableGC|logQueuePolling)|dns\\.(caching|cacheTTL)"
              + "|api\\.hostname|.*\\.(processes|logger|logLevel|disableVersionString)",
          "concerns only the processes, databases and logs of ZoneMTA",
          "api\\.(user|pass)",
          "belongs to the example for logins of ZoneMTA, which Mailraft does not have",
          "dkim\\..*",
          "Mailraft signs with the keys that it stores: mailraft dkim import",
          "mtaSts\\..*",
          "Mailraft always applies MTA-STS",
          "blacklist\\..*|bouncesFile|bounces",
          "Mailraft has its own rules for refusals: docs/reference/refusals.md",
          "pools\\..*",
          "no imported zone has this pool",
          "plugins\\.core/(default-headers\\.(addMissing|allowRou.*)|email-bounce\\..*|dkim\\..*)",
          "Mailraft has its own rules for added header fields, notifications and signatures");

  private final ZoneMtaKeys keys;
  private final ImportedSettings result = new ImportedSettings();

  private ZoneMtaImport(JsonNode settings) {
    this.keys = new ZoneMtaKeys(settings, result);
  }

  /**
   * Converts the settings in a directory.
   *
   * @throws IOException if a file cannot be read or is invalid; the message names it
   */
  public static ImportedSettings read(Path directory) throws IOException {
    Path file = ZoneMtaSettings.mainFile(directory);
    ZoneMtaImport imported = new ZoneMtaImport(ZoneMtaSettings.read(file));
    imported.run();
    return imported.result.checked(file);
  }

  private void run() throws IOException {
    listeners();
    http();
    zones();
    domains();
    queue();
    new ZoneMtaPlugins(keys, result).run();
    for (String key : keys.unread()) {
      Optional<String> reason =
          HARMLESS.entrySet().stream()
              .filter(rule -> key.matches(rule.getKey()))
              .map(Map.Entry::getValue)
              .findFirst();
      // These two turn something off if they are false.
      boolean isSwitch = key.matches("queueServer\\.enabled|api\\.maildrop");
      boolean isOff = ZoneMtaKeys.isOff(keys.peek("", key));
      if (reason.isPresent() || (isSwitch && !isOff)) {
        keys.differs(key, reason.orElse("this is always on in Mailraft"));
      } else if (isSwitch) {
        keys.blocks(key, "this is always on in Mailraft");
      } else if (isOff && !key.matches("(?i).*(tls|reject|allow).*")) {
        keys.differs(key, "turns off something that is not imported");
      } else {
        keys.blocks(key, "the import does not know the effect of this value");
      }
    }
  }

  private void listeners() throws IOException {
    List<Object> listeners = new ArrayList<>();
    for (String name : keys.names("smtpInterfaces")) {
      String path = "smtpInterfaces." + name;
      if (!keys.flag(path, "enabled", true)) {
        keys.skip(path);
        continue;
      }
      Map<String, Object> listener = new LinkedHashMap<>();
      listener.put("name", name.toLowerCase(Locale.ROOT));
      String host = keys.text(path, "host").orElse("0.0.0.0");
      listener.put("listen", address(host, keys.text(path, "port").orElse("2525")));
      keys.number(path, "maxSize").ifPresent(size -> listener.put("maxMessageBytes", size));
      keys.number(path, "maxRecipients").ifPresent(count -> listener.put("maxRecipients", count));
      boolean needsLogin = keys.flag(path, "authentication", false);
      if (!needsLogin && !LOOPBACK.contains(host)) {
        listener.put("allow", PostfixClients.LOOPBACK);
        keys.differs(
            path + ".host",
            "ZoneMTA serves everyone here; add the networks of the clients to allow");
      }
      boolean implicit = keys.flag(path, "secure", false);
      boolean wantsTls = keys.flag(path, "starttls", false) || implicit;
      boolean hasTls = tls(path, wantsTls, implicit, listener);
      if (wantsTls && !hasTls) {
        String reason =
            "ZoneMTA uses a built-in certificate; without one in tls, the listener has no TLS";
        if (implicit || needsLogin) {
          keys.blocks(path + (implicit ? ".secure" : ".starttls"), reason);
        } else {
          keys.differs(path + ".starttls", reason);
        }
      }
      if (needsLogin) {
        Map<String, Object> auth = new LinkedHashMap<>(Map.of("required", true));
        if (!hasTls) {
          auth.put("allowPlaintext", true);
          result.task(
              "The listener " + name + " accepts passwords without TLS. Give it a certificate.");
        }
        listener.put("auth", auth);
      } else if (keys.names("plugins").contains(ZoneMtaPlugins.HTTP_AUTH)) {
        // Otherwise the hook would make the listener require accounts.
        listener.put("auth", Map.of("required", false));
      }
      if (keys.flag(path, "useProxy", false)) {
        keys.blocks(path + ".useProxy", "set proxies of the listener to the load balancers");
      }
      listeners.add(listener);
    }
    if (!listeners.isEmpty()) {
      result.node().set(listeners, "smtp");
    }
  }

  private static String address(String host, String port) {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  /** Sets the key {@code tls} if TLS is used and has a certificate, and returns whether it has. */
  private boolean tls(String path, boolean isUsed, boolean implicit, Map<String, Object> listener)
      throws IOException {
    Optional<String> certificate = keys.text(path, "cert");
    Optional<String> key = keys.text(path, "key");
    // The values can also be the PEM texts themselves, which must not be printed.
    if (!isUsed || certificate.isEmpty() || key.filter(name -> !name.contains("-----")).isEmpty()) {
      return false;
    }
    Map<String, Object> tls = new LinkedHashMap<>();
    tls.put("certificate", result.pemFile(certificate.get(), "CERTIFICATE"));
    tls.put("key", result.pemFile(key.orElseThrow(), "PRIVATE KEY"));
    if (implicit) {
      tls.put("implicit", true);
    }
    listener.put("tls", tls);
    return true;
  }

  private void http() {
    String host = keys.text("api", "host").orElse("127.0.0.1");
    Optional<String> port = keys.text("api", "port");
    port.ifPresent(number -> result.node().set(address(host, number), "http", "listen"));
    if (port.isPresent() && !LOOPBACK.contains(host)) {
      result.node().set(PostfixClients.LOOPBACK, "http", "allow");
      keys.differs(
          "api.host",
          "clients on other machines must be in http.allow, and need an account or http.anonymous");
    }
  }

  private void zones() {
    for (String name : keys.names("zones")) {
      String path = "zones." + name;
      if (keys.flag(path, "disabled", false)) {
        keys.blocks(path + ".disabled", "the zone is left out, so other zones would send its mail");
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
          .ifPresent(user -> {
            String secret = "relay-" + zone;
            tree.set(user, "zones", zone, "auth", "user");
            tree.set(secret, "zones", zone, "auth", "secret");
            result.task(
                "Store the password of "
                    + path
                    + ".auth: "
                    + ShellCommand.of("mailraft secret set %s", secret));
          });
      // The task above names the password, which must not be printed.
      keys.skip(path + ".auth.pass");
      String[] receiver = {"zones", zone, "receivers", "default"};
      keys.number(path, "connectionCache.ttl")
          .ifPresent(
              seconds -> tree.set(seconds + "s", SettingsTree.below(receiver, "idleTimeout")));
      keys.number(path, "connectionCache.reuseCount")
          .ifPresent(
              count -> tree.set(count, SettingsTree.below(receiver, "maxMessagesPerConnection")));
      rate(path, zone, processes);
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
  private void rate(String path, String zone, long processes) {
    keys.text(path, "throttling")
        .ifPresent(text -> {
          String[] parts = text.strip().split("[^0-9a-z]+", -1);
          String unit = parts[parts.length - 1].replaceAll("s$", "");
          if (parts[0].matches("[0-9]{1,8}") && unit.matches("second|minute|hour")) {
            long connections = keys.number(path, "connections").orElse(5L) * processes;
            result
                .cluster()
                .set(Long.parseLong(parts[0]) * connections + "/" + unit, "zones", zone, "rate");
            result.task(
                "The rate of the zone "
                    + zone
                    + " is the sum of all its connections. Check whether you want that much.");
          } else {
            keys.differs(path + ".throttling", "this is no rate: " + text);
          }
        });
  }

  private void domains() {
    for (String domain : keys.names("domainConfig")) {
      String path = "domainConfig." + domain;
      keys.number(path, "maxConnections")
          .ifPresent(limit -> {
            result.cluster().set(limit, "receivers", domain, "connections");
            result.cluster().set("zone", "receivers", domain, "per");
          });
    }
  }

  private void queue() {
    keys.number("queue", "maxQueueTime")
        .ifPresent(millis ->
            result.node().set(SettingsTree.duration(millis / 1000), "delivery", "expireAfter"));
    if (keys.text("queue", "defaultZone").filter(zone -> !zone.equals("default")).isPresent()) {
      keys.blocks(
          "queue.defaultZone",
          "mail without a rule would use the zone default; rename this zone to default");
    }
    List<String> servers = keys.texts("dns", "nameservers");
    if (!servers.isEmpty()) {
      result.node().set(servers, "dns", "servers");
    }

    if (keys.flag("dns", "blockLocalAddresses", false)) {
      result
          .node()
          .set(
              List.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"),
              "delivery",
              "refusedNetworks");
    } else {
      result.allowPrivateNetworks();
    }
    keys.text("log", "level")
        .ifPresent(level ->
            result.node().set(level.matches("silly|verbose") ? "debug" : level, "log", "level"));
  }
}
