package io.mailraft.ops.migration;

import io.mailraft.config.value.HostNames;
import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixSettings.Value;
import io.mailraft.ops.migration.PostfixTable.Entry;
import io.mailraft.ops.migration.PostfixTable.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Import of what a transport does with a next hop: its host, TLS, login and source address. */
final class PostfixZones {
  private static final Pattern NEXT_HOP =
      Pattern.compile("(?:\\[(?:(?i:ipv6):)?([^]]+)]|([\\w.-]+))(?::(\\w+))?");

  /** Leaves room for a number. */
  private static final int NAME_CHARS_MAX = 50;

  private static final String ZONES = "zones";
  private static final String VERIFY = "verify";
  private static final String OPPORTUNISTIC = "opportunistic";

  private final PostfixSettings postfix;
  private final ImportedSettings result;
  private final PostfixTable policies;
  private final Map<String, PostfixTable> passwords = new LinkedHashMap<>();
  private final Map<String, Entry> secrets = new HashMap<>();
  private boolean verifies;

  PostfixZones(PostfixSettings postfix, ImportedSettings result) throws IOException {
    this.postfix = postfix;
    this.result = result;
    this.policies = new PostfixTable(postfix, postfix.get("smtp_tls_policy_maps"));
  }

  /** Returns the name of a zone or secret for a host or transport. */
  static String name(String text) {
    String name = AsciiCase.lower(text).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
    return name.isEmpty() ? "default" : name.substring(0, Math.min(NAME_CHARS_MAX, name.length()));
  }

  private PostfixTable passwords(Service transport) throws IOException {
    Value tables = postfix.get(transport, "smtp_sasl_password_maps");
    if (!postfix.get(transport, "smtp_sasl_auth_enable").isYes()) {
      tables = tables.part(tables.line(), "");
    }
    if (!passwords.containsKey(tables.text())) {
      passwords.put(tables.text(), new PostfixTable(postfix, tables));
    }
    return Objects.requireNonNull(passwords.get(tables.text()));
  }

  /** Returns the table in which a transport looks for the logins of senders, if it does. */
  Optional<PostfixTable> senderLogins(Service transport) throws IOException {
    return postfix.get(transport, "smtp_sender_dependent_authentication").isYes()
        ? Optional.of(passwords(transport))
        : Optional.empty();
  }

  /**
   * Writes the keys of a zone.
   *
   * @param nextHop as Postfix writes it; empty for the MX hosts of the recipient
   * @param senderLogin login that the sender has in place of that of the next hop
   */
  void configure(String zone, Service transport, Value nextHop, Optional<Entry> senderLogin)
      throws IOException {
    Value usualPort = postfix.get("smtp_tcp_port");
    Matcher parts = NEXT_HOP.matcher(nextHop.text());
    boolean hasHost = parts.matches();
    boolean hasPort = hasHost && parts.group(3) != null;
    Optional<Integer> port = PostfixSettings.port(hasPort ? parts.group(3) : usualPort.text());
    if (port.isEmpty()) {
      (hasPort ? nextHop : usualPort).blocks("the name of the port is unknown");
    }
    String host = hasHost ? Objects.requireNonNullElse(parts.group(1), parts.group(2)) : "";
    if (hasHost) {
      set(host, zone, "host");
      if (parts.group(1) == null && HostNames.literal(host).isEmpty()) {
        nextHop.differs(
            "Mailraft sends to the host "
                + host
                + " itself. If this name has MX records, enter their hosts in the zone "
                + zone);
      }
    } else if (!nextHop.isEmpty()) {
      nextHop.blocks(
          nextHop.text()
              + " is not one host with a port, so the mail would go to MX hosts; set host of the zone "
              + zone);
    }
    set(port.orElse(25), zone, "port");
    if (!PostfixListeners.hasIpv6(postfix)) {
      set("never", zone, "ipv6");
    }
    PostfixTable logins = passwords(transport);
    Optional<Entry> login =
        senderLogin.or(() -> logins.get(host)).or(() -> logins.get(nextHop.text()));
    security(zone, transport, hasHost ? nextHop.text() : "", host, login.filter(_ -> hasHost));
    source(zone, transport);
    new PostfixDelivery(postfix, result).limits(transport, zone);
  }

  private void set(Object value, String zone, String key) {
    result.cluster().set(value, ZONES, zone, key);
  }

  private void security(
      String zone, Service transport, String nextHop, String host, Optional<Entry> login) {
    Value level = postfix.get(transport, "smtp_tls_security_level");
    Value use = postfix.get("smtp_use_tls");
    Value enforce = postfix.peek(transport, "smtp_enforce_tls");
    if (!level.isEmpty() && enforce.isSet()) {
      postfix.omit(enforce, "smtp_tls_security_level replaces it", false);
    }
    if (level.isEmpty()) {
      if (!use.isYes() && !enforce.isYes()) {
        level.differs(
            "without it, Postfix sends clear text; Mailraft uses TLS if a host offers it");
      }
      level = level.part(level.line(), enforce.isYes() ? VERIFY : "may");
    }
    String tls = tls(policy(nextHop).map(Entry::value).orElse(level), !nextHop.isEmpty());
    if (nextHop.isEmpty()) {
      for (Entry entry : policies.entries()) {
        if (entry.kind() != Kind.NEXT_HOP) {
          String domain = (entry.kind() == Kind.SUBDOMAINS ? "*" : "") + entry.key();
          result.cluster().set(tls(entry.value(), false), ZONES, zone, "receivers", domain, "tls");
        }
      }
    }
    Value wrapper = postfix.get(transport, "smtp_tls_wrappermode");
    if (wrapper.isYes()) {
      tls = tls.equals(VERIFY) ? VERIFY : "require";
      if (nextHop.isEmpty()) {
        wrapper.blocks("Mailraft uses STARTTLS for MX hosts");
      } else {
        set(true, zone, "implicitTls");
      }
    }
    Value clearOptions = postfix.get(transport, "smtp_sasl_security_options");
    // The default of this parameter refers to the one before, which a transport can override.
    Value tlsOptions = postfix.get(transport, "smtp_sasl_tls_security_options");
    if (login.isPresent()) {
      Value options = tls.equals("none") || !tlsOptions.isSet() ? clearOptions : tlsOptions;
      if (!options.words().stream().allMatch("noanonymous"::equalsIgnoreCase)) {
        options.omit(
            "Mailraft sends the password with PLAIN or LOGIN, which this value forbids",
            tls.equals("none"));
      }
      if (login(zone, transport, host, login.get()) && tls.equals(OPPORTUNISTIC)) {
        tls = VERIFY;
        result.task(
            "The zone %s sends its password only if %s has a valid certificate. If it has none, change tls of the zone."
                .formatted(zone, host));
      }
    }
    if (!tls.equals(OPPORTUNISTIC)) {
      set(tls, zone, "tls");
    }
  }

  /** Returns the policy of a next hop. For a name without brackets and port, its parents count. */
  private Optional<Entry> policy(String nextHop) {
    Optional<Entry> policy = policies.get(nextHop);
    for (int dot = nextHop.indexOf('.');
        policy.isEmpty() && dot >= 0 && Kind.of(nextHop) == Kind.NAME;
        dot = nextHop.indexOf('.', dot + 1)) {
      policy = policies.get(nextHop.substring(dot));
    }
    return policy;
  }

  /** Returns the name of a security level in Mailraft; the nearest one if it is not converted. */
  private String tls(Value level, boolean hasHost) {
    List<String> words = level.words();
    String word = words.isEmpty() ? "" : AsciiCase.lower(words.getFirst());
    if (words.size() > 1) {
      level.blocks("the attributes after " + word + " are not converted");
    }
    if (!postfix.converts("smtp_tls_security_level=" + word)) {
      level.blocks(
          word.equals("dane")
              ? "Mailraft uses DANE only for MX hosts, and only if mailraft status shows that DNSSEC is active"
              : "the level '" + word + "' is not converted; the nearest one is verify");
      return word.equals("dane") ? OPPORTUNISTIC : VERIFY;
    }
    if (word.equals("secure") && !hasHost) {
      level.blocks(
          "with secure, Postfix expects the recipient domain in the certificate; Mailraft expects the name of the MX host");
    }
    verifies |= word.matches("verify|secure");
    return switch (word) {
      case "none" -> "none";
      case "may" -> OPPORTUNISTIC;
      case "encrypt" -> "require";
      default -> VERIFY;
    };
  }

  /** Returns whether the zone has got the login. */
  private boolean login(String zone, Service transport, String host, Entry entry) {
    String usual = "relay-" + name(entry.key().contains("@") ? entry.key() : host);
    String secret = usual;
    for (int number = 2; !entry.equals(secrets.computeIfAbsent(secret, _ -> entry)); number++) {
      secret = usual + "-" + number;
    }
    Value mechanisms = postfix.peek(transport, "smtp_sasl_mechanism_filter");
    if (AsciiCase.lower(mechanisms.text()).contains("oauth")) {
      postfix.omit(
          mechanisms,
          "the login needs access tokens; set auth.user and auth.oauth2 of the zone " + zone,
          true);
    } else if (!entry.text().contains(":")) {
      entry.blocks("expected USER:PASSWORD");
    } else {
      result.cluster().set(entry.text().split(":", 2)[0], ZONES, zone, "auth", "user");
      result.cluster().set(secret, ZONES, zone, "auth", "secret");
      result.task(
          "Store the password in "
              + entry.value().line()
              + ": "
              + ShellCommand.of("mailraft secret set %s", secret));
      return true;
    }
    return false;
  }

  private void source(String zone, Service transport) {
    Value address = postfix.get(transport, "smtp_bind_address");
    // The default of the name refers to this parameter.
    var _ = postfix.get(transport, "myhostname");
    Value helo = postfix.get(transport, "smtp_helo_name");
    boolean hasOwnName = !helo.text().equals(postfix.peek("smtp_helo_name").text());
    if (!address.isEmpty() && !address.text().equals("0.0.0.0")) {
      if (HostNames.literal(address.text()).isEmpty()) {
        address.blocks(address.text() + " is no IP address");
        return;
      }
      Map<String, Object> source = new LinkedHashMap<>(Map.of("address", address.text()));
      if (hasOwnName) {
        source.put("name", helo.text());
      }
      result.addSource(zone, source);
    } else if (hasOwnName) {
      helo.differs("only an address in a pool has its own name; give the zone " + zone + " a pool");
    }
  }

  /** Converts the authorities, and notes the logins that no zone has. */
  void finish() throws IOException {
    Value file = postfix.peek("smtp_tls_CAfile");
    Value directory = postfix.peek("smtp_tls_CApath");
    if (verifies && !file.isEmpty()) {
      String name = postfix.get("smtp_tls_CAfile").text();
      result.node().set(result.pemFile(name, "CERTIFICATE"), "delivery", "authorities");
    }
    if (!directory.isEmpty()) {
      postfix.omit(
          directory,
          "Mailraft trusts the authorities in delivery.authorities, or else those of the Java runtime",
          verifies && file.isEmpty() && !directory.text().matches("/etc/(ssl|pki/tls)/certs/?"));
    }
    for (PostfixTable table : passwords.values()) {
      for (Entry entry : table.entries()) {
        if (!secrets.containsValue(entry)) {
          entry.differs("no zone has this login; a login is sent only to a relay host");
        }
      }
    }
  }
}
