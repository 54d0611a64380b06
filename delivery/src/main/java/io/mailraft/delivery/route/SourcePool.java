package io.mailraft.delivery.route;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.SourceProxy;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.runtime.flow.WeightedShares;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Sources of one zone on this node, with their weights. Guarded by the zone's lock. */
public final class SourcePool {
  private final String nodeHelo;
  private final DefaultSources defaults;
  private DefaultSources.Addresses ownAddresses;
  private List<Source> sources = List.of();
  private List<Source> elsewhere = List.of();
  private Map<Source, Double> weights = Map.of();
  private WeightedShares<Source> shares = new WeightedShares<>();
  private boolean ipv6First;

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
            source.retired = true;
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
        source.updateWarmUp(wanted);
      }
      next.add(source);
    }
    known.values().forEach(source -> source.retired = true);
    sources = List.copyOf(next);
    Map<Source, Double> fresh = new LinkedHashMap<>();
    sources.forEach(source ->
        fresh.put(source, (double) source.weight() / plan.owners().getOrDefault(source.text(), 1)));
    if (!fresh.equals(weights)) {
      weights = fresh;
      shares = new WeightedShares<>();
    }
    elsewhere =
        plan.elsewhere().stream()
            .map(source -> Source.of(source, nodeHelo))
            .filter(source -> !source.ipv6Only() || pool.ipv6() != ZonePool.Ipv6.NEVER)
            .toList();
    ipv6First = pool.ipv6() == ZonePool.Ipv6.PREFER;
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
    return sources.stream().filter(source -> source.text().equals(text)).findFirst();
  }

  /**
   * Returns the weights of the usable sources. If the zone prefers IPv6, these are IPv4 sources
   * only if no other one is usable.
   */
  public Map<Source, Double> weights(Predicate<Source> usable) {
    Map<Source, Double> some = new LinkedHashMap<>(weights);
    some.keySet().removeIf(usable.negate());
    if (ipv6First && !some.keySet().stream().allMatch(Source::ipv4Only)) {
      some.keySet().removeIf(Source::ipv4Only);
    }
    return some;
  }

  /** Returns the record of the messages of each source since the weights last changed. */
  public WeightedShares<Source> shares() {
    return shares;
  }

  /**
   * Returns the sources in the order of preference for a key, by weighted rendezvous hashing. If a
   * source is added or removed, only its own keys move.
   */
  public List<Source> ranked(String key) {
    return ranked(sources, key);
  }

  /** Returns the source of another node that a key prefers to all sources of this node. */
  public Optional<Source> preferredElsewhere(String key) {
    if (elsewhere.isEmpty()) {
      return Optional.empty();
    }
    List<Source> all = new ArrayList<>(sources);
    all.addAll(elsewhere);
    return Optional.of(ranked(all, key).getFirst()).filter(elsewhere::contains);
  }

  /** Returns the source of another node with an address or the name of that node. */
  public Optional<Source> namedElsewhere(String text) {
    return elsewhere.stream().filter(source -> source.text().equals(text)).findFirst();
  }

  /** Returns whether other nodes own sources of the pool. */
  public boolean hasElsewhere() {
    return !elsewhere.isEmpty();
  }

  private static List<Source> ranked(List<Source> some, String key) {
    record Scored(Source source, double score) {}
    return some.stream()
        .map(source -> new Scored(source, score(source, key)))
        .sorted(Comparator.comparingDouble(Scored::score).reversed())
        .map(Scored::source)
        .toList();
  }

  private static double score(Source source, String key) {
    long hash = mix(hash(source.text()) ^ Long.rotateLeft(hash(key), 32));
    // 53 random bits as a number between 0 and 1, both excluded.
    double unit = ((hash >>> 11) + 0.5) * 0x1.0p-53;
    return source.weight() / -Math.log(unit);
  }

  /** Returns the FNV-1a hash, 64 bits. It must be equal on every node and in every version. */
  private static long hash(String text) {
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
