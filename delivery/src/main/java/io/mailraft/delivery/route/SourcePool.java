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
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/**
 * Sources of one zone on this node. Selects the source of each connection. Guarded by the zone's
 * lock.
 *
 * <p>The selection is random by weight, among the sources that have less than their share of the
 * open connections. So connections match the weights at any time if there are many of them, and on
 * average if there is one.
 */
public final class SourcePool {
  private final String nodeHelo;
  private final DefaultSources defaults;
  private DefaultSources.Addresses ownAddresses;
  private List<Source> sources = List.of();
  private List<Source> elsewhere = List.of();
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
          .forEach(
              source -> {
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

  /** Selects the source of the next connection among the usable ones. */
  public Optional<Source> draw(Predicate<Source> usable) {
    if (sources.size() == 1) {
      return Optional.of(sources.getFirst()).filter(usable);
    }
    List<Source> fit = new ArrayList<>(sources.size());
    for (Source source : sources) {
      if (usable.test(source)) {
        fit.add(source);
      }
    }
    if (ipv6First && fit.stream().anyMatch(source -> !source.ipv4Only())) {
      fit.removeIf(Source::ipv4Only);
    }
    if (fit.size() <= 1) {
      return fit.stream().findFirst();
    }
    long weights = 0;
    long connections = 1;
    for (Source source : fit) {
      weights += source.weight();
      connections += source.connections;
    }
    long total = weights;
    long all = connections;
    List<Source> behind =
        fit.stream().filter(source -> source.connections * total < all * source.weight()).toList();
    // Never empty: the shares add up to one connection more than there are.
    return Optional.of(byWeight(behind));
  }

  private static Source byWeight(List<Source> some) {
    long weights = some.stream().mapToLong(Source::weight).sum();
    long at = ThreadLocalRandom.current().nextLong(weights);
    for (Source source : some) {
      at -= source.weight();
      if (at < 0) {
        return source;
      }
    }
    throw new IllegalStateException("weights do not add up");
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
