package io.mailraft.config.zone;

import com.google.re2j.Pattern;
import io.mailraft.config.node.ClusterReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlSection;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Reader of the pool settings of zones: {@code pool}, {@code ipv6} and {@code poolHash}. Each
 * document needs its own instance, because the warm-up and the proxy of an address must be equal in
 * all pools.
 */
final class PoolReader {
  /** Default weight of a source. */
  static final int WEIGHT = 1;

  private static final String ADDRESS = "address";
  private static final String NODE = "node";
  private static final String PROXY = "proxy";
  private static final String SOCKS5 = "socks5";
  private static final String HAPROXY = "haproxy";
  private static final int SOCKS5_USER_BYTES_MAX = 255;
  private static final int WEIGHT_MAX = 1000;
  private static final int SOURCES_MAX = 4096;
  private static final int DAYS_MAX = 366;
  private static final int PER_DAY_MAX = 1_000_000_000;
  private static final Pattern DATE = Pattern.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}");
  private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,9}");
  private static final String BROADCAST = "255.255.255.255";

  /** First occurrence of each source in the document, by its id. */
  private final Map<String, First> firsts = new HashMap<>();

  private record First(
      Optional<WarmUp> warmUp, Optional<SourceProxy> proxy, String zone, int line) {}

  ZonePool read(String name, YamlSection zone) {
    List<PoolSource> sources = new ArrayList<>();
    Map<String, Integer> lines = new HashMap<>();
    for (YamlSection entry : zone.entries("pool", SOURCES_MAX)) {
      source(entry)
          .ifPresent(source -> {
            sources.add(source);
            Integer first = lines.putIfAbsent(source.id(), entry.line(key(source)));
            if (first != null) {
              entry.refuse(
                  key(source),
                  source.id()
                      + " is already in this pool, in "
                      + entry.reference(first)
                      + "; to use it more often, increase its weight");
            }
            checkSameInAllPools(source, name, entry);
          });
    }
    return new ZonePool(
        sources,
        zone.word("ipv6", ZonePool.NONE.ipv6(), ZonePool.Ipv6.class),
        zone.word("poolHash", ZonePool.NONE.hash(), ZonePool.PoolHash.class));
  }

  /** Returns the key that names the source. */
  private static String key(PoolSource source) {
    return source.isNode() ? NODE : ADDRESS;
  }

  private void checkSameInAllPools(PoolSource source, String zone, YamlSection entry) {
    int line = entry.line(key(source));
    First first =
        firsts.computeIfAbsent(
            source.id(), id -> new First(source.warmUp(), source.proxy(), zone, line));
    if (!first.proxy().equals(source.proxy()) && entry.isValid(PROXY)) {
      entry.refuse(
          entry.has(PROXY) ? PROXY : key(source),
          "%s has %s in the pool of zone %s (%s); set the same proxy in every pool"
              .formatted(
                  source.id(),
                  first.proxy().isEmpty()
                      ? "no proxy"
                      : entry.has(PROXY) ? "a different proxy" : "a proxy",
                  first.zone(),
                  entry.reference(first.line())));
    }
    if (!first.warmUp().equals(source.warmUp())) {
      entry.refuse(
          entry.has("warmup") ? "warmup" : key(source),
          "%s has %s in the pool of zone %s (%s); set the same warm-up in every pool, because sends are counted over all pools"
              .formatted(
                  source.id(),
                  first.warmUp().isEmpty()
                      ? "no warm-up"
                      : entry.has("warmup") ? "a different warm-up" : "a warm-up",
                  first.zone(),
                  entry.reference(first.line())));
    }
  }

  /** Returns a source; empty if its address or node is invalid. */
  private static Optional<PoolSource> source(YamlSection section) {
    if (section.isMappingOrAbsent() && !section.has(ADDRESS) && !section.has(NODE)) {
      section.refuse(
          ADDRESS,
          "missing; a source is { address: 192.0.2.10, name: a.mx.example }, or { node: n1 } for the"
              + " own address of a node");
    }
    Optional<String> address =
        section.value(ADDRESS, PoolReader::address).map(InetAddress::getHostAddress);
    Optional<String> node = section.value(NODE, PoolReader::node);
    if (section.has(ADDRESS) && section.has(NODE)) {
      section.refuse(NODE, "a source has either an address or a node; remove one of them");
    }
    Optional<String> name = section.value("name", HostNames::parse);
    int weight = section.integer("weight", WEIGHT, 1, WEIGHT_MAX);
    Optional<WarmUp> warmUp = warmUp(section);
    Optional<InetAddress> publicAddress = section.value("publicAddress", PoolReader::address);
    Optional<SourceProxy> proxy = proxy(section);
    section.end();
    return address
        .or(() -> node)
        .map(id -> new PoolSource(id, name, weight, warmUp, publicAddress, proxy));
  }

  private static Optional<SourceProxy> proxy(YamlSection source) {
    YamlSection section = source.section(PROXY);
    if (!source.has(PROXY)) {
      return Optional.empty();
    }
    Optional<HostPort> socks5 = section.value(SOCKS5, PoolReader::server);
    Optional<HostPort> haproxy = section.value(HAPROXY, PoolReader::server);
    Optional<ZoneSecurity.Login> login =
        section.has("auth")
            ? Optional.of(ZoneSecurityReader.login(section.section("auth")))
            : Optional.empty();
    if (section.isMappingOrAbsent() && section.has(SOCKS5) == section.has(HAPROXY)) {
      source.refuse(
          PROXY, "needs either socks5 or haproxy, like { socks5: proxy.example.com:1080 }");
    } else if (login.isPresent() && section.has(HAPROXY)) {
      section.refuse("auth", "is only for socks5, because the PROXY protocol has no login");
    } else if (login.isPresent()
        && login.get().user().getBytes(StandardCharsets.UTF_8).length > SOCKS5_USER_BYTES_MAX) {
      section.refuse("auth", "SOCKS5 allows a user of at most " + SOCKS5_USER_BYTES_MAX + " bytes");
    }
    if (source.has(NODE)) {
      source.refuse(PROXY, "is not for a node; give the address from which the proxy connects");
    } else if (!source.has("name")) {
      source.refuse(
          "name",
          "missing; all nodes send through the proxy, so give the name in the reverse DNS of its address");
    }
    section.end();
    return socks5
        .map(server -> new SourceProxy(SourceProxy.Protocol.SOCKS5, server, login))
        .or(() ->
            haproxy.map(
                server -> new SourceProxy(SourceProxy.Protocol.HAPROXY, server, Optional.empty())));
  }

  private static HostPort server(String text) {
    if (text.contains("@") || text.contains("/")) {
      // The text is not repeated, because a URL can contain a password.
      throw new IllegalArgumentException("expected host:port, not a URL; a login belongs in auth");
    }
    HostPort server = HostPort.parse(text);
    if (server.port() == 0) {
      throw new IllegalArgumentException(ConfigProblems.quoted(text) + ": the port must not be 0");
    }
    return server;
  }

  private static String node(String text) {
    if (!ClusterReader.isNodeId(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not the name of a node, like n1");
    }
    return text;
  }

  private static InetAddress address(String text) {
    InetAddress address =
        HostNames.literal(text)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    ConfigProblems.quoted(text)
                        + " is not an address, like 192.0.2.1 or 2001:db8::1"));
    if (address.isAnyLocalAddress()
        || address.isMulticastAddress()
        || address.getHostAddress().equals(BROADCAST)) {
      throw new IllegalArgumentException(
          text + " is not a usable source address; give an address of a node");
    }
    return address;
  }

  private static Optional<WarmUp> warmUp(YamlSection source) {
    if (source.isScalar("warmup")) {
      return source.value("warmup", PoolReader::automatic);
    }
    YamlSection section = source.section("warmup");
    if (!source.has("warmup")) {
      return Optional.empty();
    }
    Optional<LocalDate> start = section.value("start", PoolReader::date);
    AtomicInteger before = new AtomicInteger();
    List<Integer> perDay =
        section.list("perDay", List.of(), DAYS_MAX, text -> perDay(text, before));
    if (perDay.isEmpty() && section.has("perDay") && section.isValid("perDay")) {
      section.refuse("perDay", "is empty; give the sends of each day, like [50, 100, 500]");
    }
    int target = section.integer("target", WarmUp.TARGET, 1, PER_DAY_MAX);
    if (section.has("target") && section.has("perDay")) {
      section.refuse("target", "is only for an automatic warm-up; remove target or perDay");
    }
    Optional<String> overflow = section.value("overflow", text -> text);
    section.end();
    boolean automatic = perDay.isEmpty();
    return Optional.of(
        new WarmUp(start, automatic ? WarmUp.stepsUpTo(target) : perDay, automatic, overflow));
  }

  private static WarmUp automatic(String text) {
    if (!text.equals("auto")) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is neither auto nor keys like { perDay: [50, 100] }");
    }
    return new WarmUp(Optional.empty(), WarmUp.stepsUpTo(WarmUp.TARGET), true, Optional.empty());
  }

  private static LocalDate date(String text) {
    if (DATE.matcher(text).matches()) {
      try {
        return Dates.withZoneOrDay(text).toLocalDate();
      } catch (DateTimeException e) {
        throw new IllegalArgumentException(invalidDate(text), e);
      }
    }
    throw new IllegalArgumentException(invalidDate(text));
  }

  private static String invalidDate(String text) {
    return ConfigProblems.quoted(text) + " is not a date, like 2026-01-31";
  }

  /**
   * Reads the limit of one day. A smaller limit than on the day before is refused as a typing
   * error.
   */
  private static int perDay(String text, AtomicInteger before) {
    if (!NUMBER.matcher(text).matches() || Long.parseLong(text) > PER_DAY_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a number of sends, 1 to " + PER_DAY_MAX);
    }
    int count = Integer.parseInt(text);
    int last = before.getAndSet(count);
    if (count < last) {
      throw new IllegalArgumentException(
          count + " comes after " + last + "; limits must not decrease");
    }
    return count;
  }
}
