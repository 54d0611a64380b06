package io.mailraft.config.zone;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.receiver.ReceiverReader;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.TextForm;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Reader of the section {@code zones}. */
public final class ZoneReader {
  static final String DEFAULT = "default";
  private static final TextForm NAME = TextForm.of("a-z0-9_-", 1, 63);
  private static final int ZONES_MAX = 1000;
  private static final int CONNECTIONS_MAX = 100_000;
  private static final int HOSTS_MAX = 10;
  private static final int DAILY_LIMIT_MAX = 1_000_000_000;

  private static final int SMTP_PORT = 25;

  private ZoneReader() {}

  public static Map<String, ZoneConfig> zones(YamlSection section) {
    Map<String, ZoneConfig> zones = new LinkedHashMap<>();
    RoutingReader routing = new RoutingReader();
    PoolReader pools = new PoolReader();
    List<String> names = section.keys();
    if (names.size() > ZONES_MAX) {
      section.refuse(names.get(ZONES_MAX), "more than " + ZONES_MAX + " zones");
    }
    for (String name : names) {
      if (!NAME.matches(name)) {
        section.refuse(name, "a zone's name has 1 to 63 characters (a-z, 0-9, -, _)");
      }
      zones.put(name, zone(name, section.section(name), routing, pools));
    }
    zones.computeIfAbsent(DEFAULT, name -> zone(name, section.section(name), routing, pools));
    return zones;
  }

  /** Reads {@code routingOrder}: the keys of the rules that are tried before the others. */
  public static List<String> routingOrder(YamlSection root) {
    Set<String> seen = new HashSet<>();
    return root.list(
        "routingOrder",
        List.of(),
        RoutingReader.RULES.size(),
        rule -> {
          if (!RoutingReader.RULES.contains(rule)) {
            throw new IllegalArgumentException(
                ConfigProblems.quoted(rule)
                    + " is not one of "
                    + String.join(", ", RoutingReader.RULES));
          }
          if (!seen.add(rule)) {
            throw new IllegalArgumentException(
                ConfigProblems.quoted(rule) + " is in the list twice");
          }
          return rule;
        });
  }

  private static ZoneConfig zone(
      String name, YamlSection section, RoutingReader routing, PoolReader pools) {
    List<String> hosts = hosts(section);
    ProviderProfile profile = ProviderProfile.of(hosts);
    ZoneConfig zone =
        new ZoneConfig(
            name,
            connections(section, profile),
            hosts,
            section.integer("port", SMTP_PORT, 1, 65_535),
            routing.read(name, section),
            pools.read(name, section),
            profile
                .rate()
                .map(usual -> section.value("rate", usual, Rate::parse))
                .or(() -> section.value("rate", Rate::parse)),
            ReceiverReader.receivers(section.section("receivers"), Optional.of(name)),
            ZoneSecurityReader.read(section),
            new ZoneIdentity(
                section.flag("dkim", true),
                section.value("notificationSender", MailAddress::parseSetting)),
            dailyLimit(section, profile));
    section.end();
    return zone;
  }

  private static int connections(YamlSection zone, ProviderProfile profile) {
    if (zone.has("connections") || zone.has("host")) {
      return zone.integer("connections", profile.connections(), 1, CONNECTIONS_MAX);
    }
    var _ = zone.value("connections", "unlimited", text -> text); // Lists the key with its default.
    return ZoneConfig.UNLIMITED;
  }

  private static OptionalInt dailyLimit(YamlSection zone, ProviderProfile profile) {
    if (zone.has("dailyLimit") || profile.dailyLimit().isPresent()) {
      return OptionalInt.of(
          zone.integer("dailyLimit", profile.dailyLimit().orElse(1), 1, DAILY_LIMIT_MAX));
    }
    var _ = zone.value("dailyLimit", text -> text); // Lists the key.
    return OptionalInt.empty();
  }

  private static List<String> hosts(YamlSection zone) {
    if (!zone.has("host")) {
      return zone.value("host", ZoneReader::host).stream().toList(); // Lists the key.
    }
    List<String> hosts = zone.oneOrMore("host", HOSTS_MAX, (text, _) -> host(text));
    if (hosts.isEmpty() && zone.isValid("host")) {
      zone.refuse("host", "is empty; name a next hop, or remove the key to use MX records");
    }
    return hosts.stream().distinct().toList();
  }

  private static String host(String text) {
    // Without its dot, a name of one label would get the search domains first.
    String host =
        text.endsWith(".") && text.indexOf('.') < text.length() - 1
            ? text.substring(0, text.length() - 1)
            : text;
    if (!HostNames.isHost(host)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is neither a host name nor an address");
    }
    return host;
  }
}
