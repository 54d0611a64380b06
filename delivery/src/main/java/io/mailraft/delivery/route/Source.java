package io.mailraft.delivery.route;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.SourceProxy;
import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Source of a zone's connections: one address of its pool, or the node's own addresses, of which
 * {@link DefaultSources} picks one. A pool can name the own addresses by the node. Except for the
 * address, all state is guarded by the zone's lock.
 */
public final class Source {
  private final Optional<InetAddress> address;
  private final String text;
  private final boolean inPool;
  private final Optional<InetAddress> publicAddress;
  private final Optional<SourceProxy> proxy;
  private volatile String helo;
  private final long hash;
  private int weight;
  private boolean warmsUp;
  private boolean retired;

  private Source(
      Optional<InetAddress> address,
      String text,
      boolean inPool,
      Optional<InetAddress> publicAddress,
      Optional<SourceProxy> proxy,
      String helo,
      int weight) {
    this.address = address;
    this.text = text;
    this.hash = SourcePool.hash(text);
    this.inPool = inPool;
    this.publicAddress = publicAddress;
    this.proxy = proxy;
    this.helo = helo;
    this.weight = weight;
  }

  /**
   * Creates a source for the node's own addresses, in a zone without a pool.
   *
   * @param text text that represents them if connections are counted by source
   */
  static Source own(String text, String helo) {
    return new Source(Optional.empty(), text, false, Optional.empty(), Optional.empty(), helo, 1);
  }

  /** Creates a source of a pool. */
  static Source of(PoolSource source, String nodeHelo) {
    Source created =
        new Source(
            source.address(),
            source.id(),
            true,
            source.publicAddress(),
            source.proxy(),
            source.name().orElse(nodeHelo),
            source.weight());
    created.warmsUp = source.warmUp().isPresent();
    return created;
  }

  /** Updates the HELO name, the weight and the warm-up. */
  void update(Source fresh) {
    helo = fresh.helo;
    weight = fresh.weight;
    warmsUp = fresh.warmsUp;
  }

  void retire() {
    retired = true;
  }

  /** Returns whether the zone's assignment no longer contains the source. */
  public boolean isRetired() {
    return retired;
  }

  public boolean warmsUp() {
    return warmsUp;
  }

  /** Returns the hash of {@link #text}. */
  long hash() {
    return hash;
  }

  /** Returns the proxy that owns the address; empty if this node owns it. */
  public Optional<SourceProxy> proxy() {
    return proxy;
  }

  /**
   * Returns the address that this node or the proxy binds; empty if {@link DefaultSources} chooses.
   */
  public Optional<InetAddress> address() {
    return address;
  }

  /** Returns whether the source represents the node's own addresses. */
  public boolean own() {
    return address.isEmpty();
  }

  /**
   * Returns whether the source belongs to a pool. Otherwise, sends are counted and recorded by the
   * address of each connection.
   */
  public boolean inPool() {
    return inPool;
  }

  /** Returns the address or node as text, for counters and outcomes. */
  public String text() {
    return text;
  }

  /**
   * Returns the name under which the sends of a connection are recorded.
   *
   * @param localAddress local address of the connection
   */
  public String recordedAs(String localAddress) {
    return inPool ? text : localAddress;
  }

  /**
   * Returns the names by which a reply can refer to the source: addresses and HELO name.
   *
   * @param local local address of the connection
   */
  public List<String> names(InetAddress local) {
    // Hosts write IPv6 addresses in the short form of RFC 5952, or with all groups.
    Stream<String> addresses =
        Stream.concat(Stream.of(local), publicAddress.stream())
            .flatMap(one -> Stream.of(NetUtil.toAddressString(one), one.getHostAddress()));
    return Stream.concat(addresses, Stream.of(helo)).distinct().toList();
  }

  /** Returns the name for EHLO. */
  public String helo() {
    return helo;
  }

  int weight() {
    return weight;
  }

  /** Returns whether the source is an IPv4 address. A node can have addresses of both families. */
  boolean ipv4Only() {
    return address.filter(Inet4Address.class::isInstance).isPresent();
  }

  /** Returns whether both sources are addresses that reach the same hosts; see {@link #reaches}. */
  public boolean hasFamilyOf(Source other) {
    return address.isPresent()
        && other.address.isPresent()
        && reaches(other.address.get())
        && other.reaches(address.get());
  }

  /** Returns whether the source is an IPv6 address. */
  boolean ipv6Only() {
    return address.isPresent() && !ipv4Only();
  }

  /**
   * Returns whether this address can connect to the target: the address families must be equal, and
   * a loopback address reaches only loopback.
   */
  boolean reaches(InetAddress target) {
    InetAddress from = address.orElseThrow();
    return from instanceof Inet4Address == target instanceof Inet4Address
        && (!from.isLoopbackAddress() || target.isLoopbackAddress());
  }

  @Override
  public String toString() {
    return text;
  }
}
