package io.mailraft.ops.migration;

import io.mailraft.runtime.shell.ShellCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Import of the plugins of ZoneMTA that are parts of Mailraft. */
record ZoneMtaPlugins(ZoneMtaKeys keys, ImportedSettings result) {
  static final String HTTP_AUTH = "core/http-auth";

  void run() {
    for (String name : keys.names("plugins")) {
      String path = "plugins." + name;
      if (ZoneMtaKeys.isOff(keys.peek("plugins", name)) || !keys.flag(path, "enabled", true)) {
        keys.skip(path);
        continue;
      }
      if (!keys.peek("plugins", name).isObject()) {
        keys.skip(path); // The value only turns the plugin on.
      }
      switch (name) {
        case HTTP_AUTH -> {
          hook(path, "http-auth", "auth");
          result.task(
              "Let the users who log in send from each domain that has a DKIM key: mailraft domain set DOMAIN --account '*'");
        }
        case "core/http-config" -> hook(path, "http-config", "sender");
        case "core/http-bounce" -> webhook(path);
        case "core/email-bounce" -> notifications(path);
        case "core/default-headers" -> headers(path);
        case "core/delivery-loop" ->
            keys.number(path, "maxHops")
                .filter(hops -> hops != 35)
                .ifPresent(hops ->
                    result.task("Set smtp.maxReceivedHeaders to " + hops + ", as in " + path));
        case "core/srs" -> srs(path);
        case "core/dkim" ->
            result.task(
                "Import the key of core/dkim: "
                    + ShellCommand.of(
                        "mailraft dkim import %s %s %s",
                        keys.text(path, "domain").orElse("DOMAIN"),
                        keys.text(path, "selector").orElse("SELECTOR"),
                        keys.text(path, "path").orElse("FILE")));
        case "core/api-send" ->
            keys.number(path, "maxRecipients")
                .ifPresent(count -> result.node().set(count, "http", "maxRecipients"));
        case "core/rspamd" ->
            keys.text(path, "url")
                .ifPresent(url ->
                    result
                        .cluster()
                        .set(
                            url.replaceFirst("(https?://[^/]+).*", "$1"),
                            "hooks",
                            "checks",
                            "spam",
                            "rspamd"));
        default -> {
          keys.skip(path);
          if (name.matches("core/image-hashes|.*delivery-counters")) {
            keys.differs(path, "the plugin only collects data, and is left out");
          } else {
            keys.blocks(
                path,
                name.contains("limiter")
                    ? "use quotas: docs/operate/quotas.md"
                    : "mail would not pass this plugin; use a milter or a hook: docs/operate/plugins.md");
          }
        }
      }
    }
  }

  private void hook(String path, String name, String event) {
    if (keys.text(path, "url").isEmpty()) {
      keys.blocks(path, "the plugin has no url, so it is left out");
    }
    keys.text(path, "url")
        .ifPresent(url -> {
          result.cluster().set(url, "hooks", "http", name, "url");
          result.cluster().set("zonemta", "hooks", "http", name, "format");
          result.cluster().set(List.of(event), "hooks", "http", name, "events");
          result.task("Apply cluster.yaml before clients send mail, because it has the hooks.");
        });
  }

  private void webhook(String path) {
    keys.text(path, "url")
        .ifPresent(url -> {
          result.cluster().set(url, "webhooks", "endpoints", "bounces", "url");
          result.cluster().set("zonemta", "webhooks", "endpoints", "bounces", "format");
          if (url.matches("https?://(localhost|127\\.).*")) {
            result
                .cluster()
                .set(
                    List.of("127.0.0.0/8", "::1/128"),
                    "webhooks",
                    "endpoints",
                    "bounces",
                    "allowedNetworks");
          }
        });
  }

  private void notifications(String path) {
    keys.text(path, "mailerDaemon.name")
        .ifPresent(name -> result.cluster().set(name, "mailerDaemon", "name"));
    Optional<String> address = keys.text(path, "mailerDaemon.address");
    // Without a setting, Mailraft uses the name of the host, too.
    address
        .filter(text -> !text.contains("[HOSTNAME]"))
        .ifPresent(text -> result.cluster().set(text, "mailerDaemon", "address"));
    if (!keys.flag(path, "delayEmail.enabled", false)) {
      result.cluster().set(List.of("failure"), "notifications", "default");
    }
    keys.number(path, "delayEmail.after")
        .ifPresent(millis ->
            result
                .cluster()
                .set(SettingsTree.duration(millis / 1000), "notifications", "delayAfter"));
    // ZoneMTA has this zone by default.
    result.task(
        "To send notifications through the zone %s, add senders: [\"<>\"] to this zone."
            .formatted(keys.text(path, "sendingZone").orElse("bounces")));
    if (!keys.texts(path, "disableInterfaces").isEmpty()) {
      keys.differs(
          path + ".disableInterfaces", "clients ask for no notification with NOTIFY=NEVER");
    }
  }

  private void headers(String path) {
    if (keys.flag(path, "xOriginatingIP", false)) {
      result
          .cluster()
          .add(
              Map.of("set", Map.of("X-Originating-IP", "[{clientAddress}]")),
              "rewriting",
              "headers");
    }
    if (keys.flag(path, "futureDate", false)) {
      result.task("Set scheduleByDate in each listener, as futureDate in " + path);
    }
  }

  private void srs(String path) {
    Map<String, Object> srs = new LinkedHashMap<>();
    String domain = keys.text(path, "rewriteDomain").orElse("srs.example.com");
    srs.put("domain", domain);
    srs.put("secret", "srs");
    srs.put("acceptShortHashes", true);
    List<String> own = keys.texts(path, "excludeDomains");
    srs.put("ownDomains", own.isEmpty() ? List.of(domain) : own);
    result.cluster().set(srs, "rewriting", "srs");
    keys.skip(path + ".secret");
    result.task("Store the secret of core/srs: mailraft secret set srs");
    result.task("Remove rewriting.srs.acceptShortHashes three weeks after the migration");
  }
}
