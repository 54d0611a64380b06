package io.mailraft.config.zone;

import com.google.re2j.Pattern;
import io.mailraft.config.node.ClusterReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.yaml.YamlSection;
import java.net.InetAddress;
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
 * document needs its own instance, because the warm-up of an address must be equal in all pools:
 * its sends are counted over all of them.
 */
final class PoolReader {
  /** Default weight of a source. */
  static final int WEIGHT = 1;

  private static final String ADDRESS = "address";
  private static final String NODE = "node";
  private static final int WEIGHT_MAX = 1000;
  private static final int SOURCES_MAX = 4096;
  private static final int DAYS_MAX = 366;
  private static final int PER_DAY_MAX = 1_000_000_000;
  private static final Pattern DATE = Pattern.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}");
  private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,9}");
  private static final String BROADCAST = "255.255.255.255";

  /** First occurrence of each source in the document, by its id. */
  private final Map<String, First> firsts = new HashMap<>();

  private record First(Optional<WarmUp> warmUp, String zone, int line) {}

  ZonePool read(String name, YamlSection zone) {
    List<PoolSource> sources = new ArrayList<>();
    Map<String, Integer> lines = new HashMap<>();
    for (YamlSection entry : zone.entries("pool", SOURCES_MAX)) {
      source(entry)
          .ifPresent(
              source -> {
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
                checkSameWarmUp(source, name, entry);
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

  private void checkSameWarmUp(PoolSource source, String zone, YamlSection entry) {
    int line = entry.line(key(source));
    First first = firsts.computeIfAbsent(source.id(), id -> new First(source.warmUp(), zone, line));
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
    Optional<String> name = section.value("name", PoolReader::name);
    int weight = section.integer("weight", WEIGHT, 1, WEIGHT_MAX);
    Optional<WarmUp> warmUp = warmUp(section);
    Optional<InetAddress> publicAddress = section.value("publicAddress", PoolReader::address);
    section.end();
    return address
        .or(() -> node)
        .map(id -> new PoolSource(id, name, weight, warmUp, publicAddress));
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
            .orElseThrow(
                () ->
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

  private static String name(String text) {
    if (!HostNames.isName(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a host name, like a.mx.example");
    }
    return text;
  }

  private static Optional<WarmUp> warmUp(YamlSection source) {
    YamlSection section = source.section("warmup");
    if (!source.has("warmup")) {
      return Optional.empty();
    }
    for (String key : List.of("start", "perDay")) {
      if (section.isMappingOrAbsent() && !section.has(key)) {
        section.refuse(
            key, "missing; a warm-up is { start: 2026-01-01, perDay: [50, 100, 500, 2000] }");
      }
    }
    Optional<LocalDate> start = section.value("start", PoolReader::date);
    AtomicInteger before = new AtomicInteger();
    List<Integer> perDay =
        section.list("perDay", List.of(), DAYS_MAX, text -> perDay(text, before));
    if (perDay.isEmpty() && section.has("perDay") && section.isValid("perDay")) {
      section.refuse("perDay", "is empty; give the sends of each day, like [50, 100, 500]");
    }
    Optional<String> overflow = section.value("overflow", text -> text);
    section.end();
    return start.map(day -> new WarmUp(day, perDay, overflow));
  }

  private static LocalDate date(String text) {
    if (DATE.matcher(text).matches()) {
      try {
        return LocalDate.parse(text);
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
