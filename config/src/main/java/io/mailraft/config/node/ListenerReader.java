package io.mailraft.config.node;

import com.google.re2j.Pattern;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.node.HttpConfig.AnonymousScope;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.PublicAddress;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reader of the listeners: the sections {@code smtp}, {@code http}, {@code metrics} and {@code
 * admin}.
 */
public final class ListenerReader {
  private static final Pattern NAME = Pattern.compile("[a-z0-9_-]{1,63}");
  private static final int SMTP_LISTENERS_MAX = 64;
  private static final int NETWORKS_MAX = 1024;
  private static final int NAMES_MAX = 1024;
  private static final int CONNECTIONS_MAX = 100_000;
  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final long TIB = 1L << 40;
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(100);
  private static final Duration TIMEOUT_MAX = Duration.ofDays(1);

  private ListenerReader() {}

  /**
   * Reads the SMTP listeners below the key {@code smtp}: one mapping or a list of them.
   *
   * @param accounts whether a users file is set
   * @param helo value of {@code delivery.helo}
   */
  public static List<SmtpConfig> smtp(YamlSection root, boolean accounts, Optional<String> helo) {
    List<YamlSection> sections = root.yamlSections("smtp", SMTP_LISTENERS_MAX);
    List<Optional<String>> hostnames =
        sections.stream().map(section -> section.value("hostname", HostNames::parse)).toList();
    // The name of the machine is the last choice, because it is often unknown outside.
    Optional<String> givenName =
        hostnames.stream().flatMap(Optional::stream).findFirst().or(() -> helo);
    String publicName = givenName.orElseGet(LocalHostName::get);
    List<SmtpConfig> listeners = new ArrayList<>();
    Map<String, Integer> linesByName = new HashMap<>();
    for (YamlSection section : sections) {
      String hostname =
          section.has("hostname")
              ? hostnames.get(listeners.size()).orElse(publicName)
              : section.value("hostname", publicName, HostNames::parse);
      SmtpConfig listener = smtpListener(section, accounts, hostname, givenName.isEmpty());
      Integer firstLine = linesByName.putIfAbsent(listener.name(), section.line("name"));
      if (firstLine != null) {
        section.refuse(
            "name",
            ConfigProblems.quoted(listener.name())
                + " is already the name of the listener in "
                + section.reference(firstLine)
                + "; use a different one");
      }
      listeners.add(listener);
    }
    return listeners;
  }

  private static SmtpConfig smtpListener(
      YamlSection section, boolean accounts, String hostname, boolean isDefaultHostname) {
    HostPort listen =
        section.value("listen", new HostPort("127.0.0.1", 2525), ListenerReader::listen);
    List<Cidr> allow = section.list("allow", List.of(), NETWORKS_MAX, Cidr::parse);
    List<Cidr> proxies = section.list("proxies", List.of(), NETWORKS_MAX, Cidr::parse);
    List<Cidr> xclient = section.list("xclient", List.of(), NETWORKS_MAX, Cidr::parse);
    boolean local = SmtpConfig.isLocal(listen, proxies, xclient);
    YamlSection tlsSection = section.section("tls");
    Optional<ListenerCertificate> tls = AccessReader.tls(section, tlsSection);
    boolean implicit = tlsSection.flag("implicit", false);
    boolean legacy = tlsSection.flag("legacy", false);
    tlsSection.end();
    SmtpConfig listener =
        new SmtpConfig(
            section.value("name", "feeder", ListenerReader::name),
            listen,
            hostname,
            isDefaultHostname,
            section.value("postmaster", "postmaster@" + hostname, MailAddress::parseSetting),
            allow,
            proxies,
            xclient,
            section.flag("trustRouting", local),
            limits(section),
            section.integer("maxConnections", 1000, 1, CONNECTIONS_MAX),
            !section.has("maxConnections"),
            section.integer("maxConnectionsPerAddress", 200, 1, CONNECTIONS_MAX),
            section.duration("commandTimeout", Duration.ofMinutes(5), TIMEOUT_MIN, TIMEOUT_MAX),
            section.duration("dataTimeout", Duration.ofHours(1), TIMEOUT_MIN, TIMEOUT_MAX),
            AccessReader.auth(section, listen, local, local, allow, tls.isPresent(), accounts),
            tls,
            implicit,
            legacy,
            section.word("bareNewline", BareNewline.NORMALIZE, BareNewline.class),
            true,
            section.flag("hideClientAddress", false),
            section.flag("scheduleByDate", false),
            section.list("publicAddresses", List.of(), NETWORKS_MAX, PublicAddress::parse));
    section.end();
    return listener;
  }

  private static MessageLimits limits(YamlSection section) {
    MessageLimits usual = MessageLimits.DEFAULT;
    return new MessageLimits(
        section.size("maxMessageBytes", usual.maxMessageBytes(), KIB, TIB),
        section.integer("maxRecipients", usual.maxRecipients(), 1, 100_000),
        (int) section.size("maxLineBytes", usual.maxLineBytes(), 998, 16 * MIB),
        (int) section.size("maxHeaderBytes", usual.maxHeaderBytes(), KIB, 64 * MIB),
        section.integer("maxReceivedHeaders", usual.maxReceivedHeaders(), 1, 1000),
        !section.has("maxMessageBytes"));
  }

  /**
   * Reads the listener for reports, which serves everyone but accepts only mail to signed return
   * paths.
   *
   * @param first the first SMTP listener, whose host name is the default
   * @return empty if there is no such section
   */
  public static Optional<SmtpConfig> reportListener(YamlSection root, SmtpConfig first) {
    YamlSection section = root.section("reportListener");
    HostPort listen =
        section.value("listen", new HostPort("127.0.0.1", 2526), ListenerReader::listen);
    YamlSection tlsSection = section.section("tls");
    Optional<ListenerCertificate> tls = AccessReader.tls(section, tlsSection);
    tlsSection.end();
    String hostname = section.value("hostname", first.hostname(), HostNames::parse);
    SmtpConfig listener =
        new SmtpConfig(
            SmtpConfig.REPORTS,
            listen,
            hostname,
            first.isDefaultHostname() && !section.has("hostname"),
            "postmaster@" + hostname,
            section.list("allow", List.of(), NETWORKS_MAX, Cidr::parse),
            section.list("proxies", List.of(), NETWORKS_MAX, Cidr::parse),
            List.of(),
            false,
            new MessageLimits(
                section.size("maxMessageBytes", 50 * MIB, KIB, GIB),
                1, // A return path identifies one delivery.
                100_000,
                (int) MIB,
                35,
                false),
            section.integer("maxConnections", 100, 1, CONNECTIONS_MAX),
            !section.has("maxConnections"),
            section.integer("maxConnectionsPerAddress", 5, 1, CONNECTIONS_MAX),
            Duration.ofMinutes(5),
            Duration.ofMinutes(10),
            new ListenerAuth(false, false),
            tls,
            false,
            false,
            BareNewline.NORMALIZE,
            false,
            false,
            false,
            List.of());
    section.end();
    return root.has("reportListener") ? Optional.of(listener) : Optional.empty();
  }

  /**
   * Reads the HTTP listener.
   *
   * @param accounts whether a users file is set
   * @param smtp the SMTP listeners, whose host names are names of this node
   */
  public static HttpConfig http(YamlSection section, boolean accounts, List<SmtpConfig> smtp) {
    HostPort listen =
        section.value("listen", new HostPort("127.0.0.1", 8080), ListenerReader::listen);
    List<Cidr> allow = section.list("allow", List.of(), NETWORKS_MAX, Cidr::parse);
    YamlSection tlsSection = section.section("tls");
    Optional<ListenerCertificate> tls = AccessReader.tls(section, tlsSection);
    tlsSection.end();
    List<Cidr> proxies = section.list("proxies", List.of(), NETWORKS_MAX, Cidr::parse);
    // Clients of a proxy can be anywhere. It usually decrypts TLS, and passes passwords on without.
    boolean local = listen.isLoopback() && proxies.isEmpty();
    ListenerAuth auth =
        AccessReader.auth(
            section, listen, local, listen.isLoopback(), allow, tls.isPresent(), accounts);
    List<String> names = section.list("names", List.of(), NAMES_MAX, HostNames::parse);
    HttpConfig http =
        new HttpConfig(
            listen,
            allow,
            section.flag("trustRouting", local && !auth.required()),
            proxies,
            auth,
            tls,
            anonymousRights(section),
            anonymousScope(section),
            section.flag("hideClientAddress", false),
            section.flag("scheduleByDate", false),
            hostNames(names, smtp),
            names,
            limits(section),
            section.duration("readTimeout", HttpConfig.READ_TIMEOUT, TIMEOUT_MIN, TIMEOUT_MAX),
            section.duration("dataTimeout", HttpConfig.DATA_TIMEOUT, TIMEOUT_MIN, TIMEOUT_MAX));
    section.end();
    return http;
  }

  private static Set<AccessRight> anonymousRights(YamlSection section) {
    List<AccessRight> onLoopback =
        section.list(
            "loopbackRights",
            List.copyOf(HttpConfig.ANONYMOUS_DEFAULT),
            AccessRight.values().length,
            ListenerReader::anonymousRight);
    return Set.copyOf(
        section.list(
            "anonymous", onLoopback, AccessRight.values().length, ListenerReader::anonymousRight));
  }

  private static AnonymousScope anonymousScope(YamlSection section) {
    if (section.has("anonymous")) {
      return AnonymousScope.ALL;
    }
    return section.has("loopbackRights") ? AnonymousScope.LOOPBACK : AnonymousScope.DEFAULT;
  }

  private static AccessRight anonymousRight(String text) {
    AccessRight right = EnumNames.parse(AccessRight.class, text);
    if (right == AccessRight.ADMIN || right == AccessRight.MANAGE) {
      throw new IllegalArgumentException(
          EnumNames.of(right)
              + " is only for accounts; "
              + ShellCommand.inQuotes("mailraft account add --role %s NAME", EnumNames.of(right))
              + " creates one");
    }
    return right;
  }

  /** Returns the names in {@code names}, this machine's name, and those of the SMTP listeners. */
  private static Set<String> hostNames(List<String> given, List<SmtpConfig> smtp) {
    Set<String> names = new HashSet<>();
    names.add(LocalHostName.get());
    smtp.forEach(listener -> names.add(listener.hostname()));
    names.addAll(given);
    return names.stream().map(AsciiCase::lower).collect(Collectors.toSet());
  }

  /** Reads the listener for metrics and health checks; empty if it has no address. */
  public static Optional<MetricsConfig> metrics(YamlSection section) {
    Optional<HostPort> listen = section.value("listen", ListenerReader::listen);
    List<Cidr> allow = section.list("allow", List.of(), NETWORKS_MAX, Cidr::parse);
    section.end();
    return listen.map(address -> new MetricsConfig(address, allow));
  }

  /**
   * Reads the listener for the web console and the admin API; empty if there is no such section.
   */
  public static Optional<HttpConfig> consoleListener(YamlSection root, HttpConfig http) {
    YamlSection section = root.section("consoleListener");
    HostPort listen =
        section.value("listen", new HostPort("127.0.0.1", 8090), ListenerReader::listen);
    List<Cidr> allow = section.list("allow", List.of(), NETWORKS_MAX, Cidr::parse);
    List<Cidr> proxies = section.list("proxies", List.of(), NETWORKS_MAX, Cidr::parse);
    YamlSection tlsSection = section.section("tls");
    Optional<ListenerCertificate> tls = AccessReader.tls(section, tlsSection);
    tlsSection.end();
    if (!listen.isLoopback() && !section.has("tls") && proxies.isEmpty()) {
      section.refuse(
          "listen",
          listen
              + " is beyond loopback, and would get passwords in clear; set tls, or name the proxies that add it");
    }
    section.end();
    return Optional.of(
            new HttpConfig(
                listen,
                allow,
                false,
                proxies,
                new ListenerAuth(true, false, true, Optional.of(false)),
                tls,
                Set.of(),
                AnonymousScope.DEFAULT,
                http.hideClientAddress(),
                http.scheduleByDate(),
                http.names(),
                http.givenNames(),
                http.limits(),
                http.readTimeout(),
                http.dataTimeout()))
        .filter(_ -> root.has("consoleListener"));
  }

  /** Reads the listener for unsubscriptions; empty if there is no such section. */
  public static Optional<UnsubscribeListenerConfig> unsubscribeListener(YamlSection root) {
    YamlSection section = root.section("unsubscribeListener");
    HostPort listen =
        section.value("listen", new HostPort("127.0.0.1", 8081), ListenerReader::listen);
    List<Cidr> proxies = section.list("proxies", List.of(), NETWORKS_MAX, Cidr::parse);
    YamlSection tlsSection = section.section("tls");
    Optional<ListenerCertificate> tls = AccessReader.tls(section, tlsSection);
    tlsSection.end();
    section.end();
    return root.has("unsubscribeListener")
        ? Optional.of(new UnsubscribeListenerConfig(listen, proxies, tls))
        : Optional.empty();
  }

  /** Reads the address of the listener for the challenges of ACME. */
  public static HostPort acmeListener(YamlSection section) {
    HostPort listen = section.value("listen", new HostPort("0.0.0.0", 80), ListenerReader::listen);
    section.end();
    return listen;
  }

  public static AdminConfig admin(YamlSection section) {
    AdminConfig admin =
        new AdminConfig(
            section.value("listen", new HostPort("127.0.0.1", 9090), ListenerReader::listen));
    if (!admin.listen().isLoopback()) {
      section.refuse(
          "listen",
          admin.listen()
              + " is beyond loopback, but the admin port has no TLS; listen on 127.0.0.1:"
              + admin.listen().port());
    }
    section.end();
    return admin;
  }

  private static HostPort listen(String text) {
    HostPort listen = HostPort.parse(text);
    if (!listen.isLiteral() && !listen.isLoopback()) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + ": listen on an address, like 127.0.0.1 or 0.0.0.0, not on a name");
    }
    return listen;
  }

  private static String name(String text) {
    if (!NAME.matcher(text).matches()) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a name of 1 to 63 characters (a-z, 0-9, -, _)");
    }
    return text;
  }
}
