package io.mailraft.delivery.route;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.SourceProxy;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.ZoneAssignment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sources of one zone on this node, with their weights. Guarded by the zone's lock. */
public final class SourcePool {
  private final String nodeHelo;
  private final DefaultSources defaults;
  private DefaultSources.Addresses ownAddresses;
  private List<Source> sources = List.of();
  private Map<String, Source> byText = Map.of();
  private Map<String, Source> elsewhere = Map.of();
  private List<SequencedMap<Source, Double>> weights = List.of();
  private List<SourceRotation> rotations = List.of();

  /**
   * @param defaults the node's own addresses, for a zone without a pool
   */
  public SourcePool(ZoneAssignment plan, String nodeHelo, DefaultSources defaults) {
    this.nodeHelo = nodeHelo;
    this.defaults = defaults;
    this.ownAddresses = defaults.addresses();
    follow(plan);
  }

  /**
   * Applies the sources of an assignment. Sources that stay keep their objects; removed ones are
   * marked as retired.
   */
  public void follow(ZoneAssignment plan) {
    ZonePool pool = plan.config().pool();
    Map<Key, Source> known = new LinkedHashMap<>();
    sources.forEach(source -> known.put(key(source), source));
    DefaultSources.Addresses own = defaults.addresses();
    if (!own.equals(ownAddresses)) {
      // Connections from an address that is excluded now must close.
      sources.stream()
          .filter(Source::own)
          .forEach(source -> {
            source.retire();
            known.remove(key(source));
          });
      ownAddresses = own;
    }
    List<Source> next = new ArrayList<>();
    for (Source wanted : wanted(plan, pool)) {
      Source source = known.remove(key(wanted));
      if (source == null) {
        source = wanted;
      } else {
        source.update(wanted);
      }
      next.add(source);
    }
    known.values().forEach(Source::retire);
    sources = List.copyOf(next);
    byText = byText(sources.stream());
    SequencedMap<Source, Double> first = new LinkedHashMap<>();
    SequencedMap<Source, Double> second = new LinkedHashMap<>();
    for (Source source : sources) {
      (pool.ipv6() == ZonePool.Ipv6.PREFER && source.ipv4Only() ? second : first)
          .put(source, (double) source.weight() / plan.owners().getOrDefault(source.text(), 1));
    }
    var fresh = Stream.of(first, second).filter(some -> !some.isEmpty()).toList();
    if (!fresh.equals(weights)) {
      weights = fresh;
      rotations = fresh.stream().map(SourceRotation::new).toList();
    }
    elsewhere =
        byText(
            plan.elsewhere().stream()
                .map(source -> Source.of(source, nodeHelo))
                .filter(source -> !source.ipv6Only() || pool.ipv6() != ZonePool.Ipv6.NEVER));
  }

  private static Map<String, Source> byText(Stream<Source> some) {
    return some.collect(Collectors.toMap(Source::text, source -> source, (one, _) -> one));
  }

  private List<Source> wanted(ZoneAssignment plan, ZonePool pool) {
    if (plan.sources().isEmpty()) {
      return pool.sources().isEmpty() ? List.of(Source.own(defaults.text(), nodeHelo)) : List.of();
    }
    List<Source> wanted = new ArrayList<>();
    for (PoolSource source : plan.sources()) {
      Source one = Source.of(source, nodeHelo);
      if (!one.ipv6Only() || pool.ipv6() != ZonePool.Ipv6.NEVER) {
        wanted.add(one);
      }
    }
    return wanted;
  }

  /** Identity of a source. Its connections close if the proxy changes. */
  private record Key(String text, Optional<SourceProxy> proxy) {}

  private static Key key(Source source) {
    return new Key(source.inPool() ? source.text() : "", source.proxy());
  }

  public List<Source> sources() {
    return sources;
  }

  /** Returns the source with an address, or with the name of this node. */
  public Optional<Source> named(String text) {
    return Optional.ofNullable(byText.get(text));
  }

  /**
   * Returns the turns of the sources. If the zone prefers IPv6, the IPv4 sources are in a second
   * rotation, for receivers at which the first has no usable source.
   */
  public List<SourceRotation> rotations() {
    return rotations;
  }

  /**
   * Returns the usable source that a key prefers, by weighted rendezvous hashing. If a source is
   * added or removed, only its own keys move.
   */
  public Optional<Source> preferred(String key, Predicate<Source> usable) {
    long hash = hash(key);
    return best(sources.stream(), hash)
        .filter(usable)
        .or(() ->
            sources.stream()
                .map(source -> Map.entry(-score(source, hash), source))
                .sorted(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .filter(usable)
                .findFirst());
  }

  /** Returns the source of another node that a key prefers to all sources of this node. */
  public Optional<Source> preferredElsewhere(String key) {
    return elsewhere.isEmpty()
        ? Optional.empty()
        : best(Stream.concat(sources.stream(), elsewhere.values().stream()), hash(key))
            .filter(source -> source.equals(elsewhere.get(source.text())));
  }

  /** Returns the source of another node with an address or the name of that node. */
  public Optional<Source> namedElsewhere(String text) {
    return Optional.ofNullable(elsewhere.get(text));
  }

  /** Returns whether other nodes own sources of the pool. */
  public boolean hasElsewhere() {
    return !elsewhere.isEmpty();
  }

  private static Optional<Source> best(Stream<Source> some, long key) {
    return some.max(Comparator.comparingDouble(source -> score(source, key)));
  }

  private static double score(Source source, long key) {
    long hash = mix(source.hash() ^ Long.rotateLeft(key, 32));
    // 53 random bits as a number between 0 and 1, both excluded.
    double unit = ((hash >>> 11) + 0.5) * 0x1.0p-53;
    return source.weight() / -Math.log(unit);
  }

  /** Returns the FNV-1a hash, 64 bits. It must be equal on every node and in every version. */
  static long hash(String text) {
    long hash = 0xcbf29ce484222325L;
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
    }
    return hash;
  }

  /** Mixes the bits with the finalizer of SplitMix64. */
  private static long mix(long bits) {
    long mixed = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
