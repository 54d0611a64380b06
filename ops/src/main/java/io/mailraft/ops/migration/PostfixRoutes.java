package io.mailraft.ops.migration;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixTable.Entry;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Import of relay hosts and transports as zones. */
final class PostfixRoutes {
  private static final Pattern NEXT_HOP =
      Pattern.compile("\\[([^]]+)](?::([0-9a-z]+))?|([^:\\[\\]]+)(?::([0-9a-z]+))?");

  private static final Map<String, String> PORTS =
      Map.of("smtp", "25", "submission", "587", "submissions", "465", "smtps", "465");

  private static final String ZONES = "zones";
  private static final String DEFAULT = "default";

  private final PostfixSettings postfix;
  private final ImportedSettings result;
  private final PostfixTable tables;
  private final Map<String, Service> transports;

  PostfixRoutes(PostfixSettings postfix, ImportedSettings result) {
    this.postfix = postfix;
    this.result = result;
    this.tables = new PostfixTable(postfix, result);
    this.transports =
        postfix.services().stream()
            .filter(service -> service.type().equals("unix") && service.command().equals("smtp"))
            .collect(Collectors.toMap(Service::name, service -> service, (_, last) -> last));
  }

  void run() throws IOException {
    result.cluster().set(50, ZONES, DEFAULT, "connections");
    if (postfix.get("inet_protocols").filter("ipv4"::equals).isPresent()) {
      result.cluster().set("never", ZONES, DEFAULT, "ipv6");
    }
    Optional<String> relay = postfix.get("relayhost");
    if (relay.isPresent()) {
      nextHop(DEFAULT, relay.get(), "relayhost");
    }
    for (Entry entry : entries("transport_maps")) {
      transport(entry, "recipientDomains");
    }
    for (Entry entry : entries("sender_dependent_relayhost_maps")) {
      zone(entry, "smtp", entry.value(), "senderDomains");
    }
    for (Entry entry : entries("sender_dependent_default_transport_maps")) {
      transport(entry, "senderDomains");
    }
    for (Entry entry : entries("smtp_tls_policy_maps")) {
      String domain = entry.key().replaceAll("^\\[|](:.*)?$", "");
      result
          .cluster()
          .set(
              PostfixDelivery.tls(entry.value().split("\\s+", 2)[0]),
              "receivers",
              domain.startsWith(".") ? "*" + domain : domain,
              "tls");
    }
  }

  private List<Entry> entries(String parameter) throws IOException {
    Optional<String> value = postfix.get(parameter);
    return value.isPresent() ? tables.entries(parameter, value.get()) : List.of();
  }

  /** Converts {@code TRANSPORT:NEXT-HOP}. */
  private void transport(Entry entry, String routing) throws IOException {
    int colon = entry.value().indexOf(':');
    String name = colon < 0 ? entry.value() : entry.value().substring(0, colon);
    String nextHop = colon < 0 ? "" : entry.value().substring(colon + 1);
    String transport = name.isEmpty() ? "smtp" : name;
    if (!transports.containsKey(transport)) {
      result.missing(
          entry.place() + ": " + entry.key() + " " + entry.value(),
          "the transport " + transport + " does not send mail by SMTP");
    } else if (!nextHop.isEmpty() || !transport.matches("smtp|relay")) {
      zone(entry, transport, nextHop, routing);
    }
  }

  private void zone(Entry entry, String transport, String nextHop, String routing)
      throws IOException {
    String key = entry.key();
    String domain = key.startsWith("@") ? key.substring(1) : key;
    if (domain.indexOf('@') >= 0) {
      result.missing(
          entry.place() + ": " + key + " " + entry.value(),
          "zones are selected by domains; select this one with a header or a hook");
      return;
    }
    String zone = DEFAULT;
    if (!domain.equals("*")) {
      zone = transport.matches("smtp|relay") ? name(nextHop) : name(transport);
      result.cluster().add(domain.startsWith(".") ? "*" + domain : domain, ZONES, zone, routing);
    }
    if (!nextHop.isEmpty() && !result.cluster().has(ZONES, zone, "host")) {
      nextHop(zone, nextHop, entry.place());
    }
    Service service = transports.get(transport);
    if (service != null && !transport.matches("smtp|relay")) {
      limits(zone, service);
    }
  }

  private void limits(String zone, Service service) {
    service.processes().ifPresent(count -> result.cluster().set(count, ZONES, zone, "connections"));
    new PostfixDelivery(postfix, result)
        .receivers(service.name(), ZONES, zone, "receivers", DEFAULT);
    String address = service.options().get("smtp_bind_address");
    if (address != null && !result.cluster().has(ZONES, zone, "pool")) {
      Map<String, Object> source = new LinkedHashMap<>();
      source.put("address", postfix.expand(address));
      String helo = service.options().get("smtp_helo_name");
      if (helo != null) {
        source.put("name", postfix.expand(helo));
      }
      result.addSource(zone, source);
    }
  }

  /** Returns the name of a zone for a host or transport. */
  private static String name(String text) {
    String name = AsciiCase.lower(text).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
    return name.isEmpty() ? DEFAULT : name.substring(0, Math.min(63, name.length()));
  }

  private void nextHop(String zone, String value, String place) throws IOException {
    Matcher parts = NEXT_HOP.matcher(value);
    if (!parts.matches()) {
      result.missing(place + ": " + value, "this is no host with a port");
      return;
    }
    boolean exact = parts.group(1) != null;
    String host = exact ? parts.group(1) : parts.group(3);
    String given = exact ? parts.group(2) : parts.group(4);
    String port = given == null ? "25" : PORTS.getOrDefault(given, given);
    result.cluster().set(host, ZONES, zone, "host");
    result.cluster().set(Long.valueOf(port), ZONES, zone, "port");
    if (!exact && !host.matches("[0-9.]+")) {
      result.task(
          "The zone "
              + zone
              + " sends to the host "
              + host
              + " itself. If Postfix used its MX records, enter one of those hosts.");
    }
    if (PostfixSettings.isYes(postfix.get("smtp_tls_wrappermode"))) {
      result.cluster().set(true, ZONES, zone, "implicitTls");
    }
    if (PostfixSettings.isYes(postfix.get("smtp_sasl_auth_enable"))) {
      for (Entry entry : entries("smtp_sasl_password_maps")) {
        if (entry.key().equals(AsciiCase.lower(value)) || entry.key().equals(host)) {
          login(zone, host, entry);
          return;
        }
      }
    }
  }

  private void login(String zone, String host, Entry entry) {
    String secret = "relay-" + name(host);
    result.cluster().set(entry.value().split(":", 2)[0], ZONES, zone, "auth", "user");
    result.cluster().set(secret, ZONES, zone, "auth", "secret");
    result.task(
        "Store the password for "
            + host
            + " ("
            + entry.place()
            + "): mailraft secret set "
            + secret);
  }
}
