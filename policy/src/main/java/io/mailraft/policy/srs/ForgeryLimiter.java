package io.mailraft.policy.srs;

import io.mailraft.security.auth.ClientNetwork;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limit of the guesses at signed addresses, for each client network and for the node. Anybody can
 * exhaust the limit of the node, so this limit affects only clients from whose surroundings a
 * forged address has come. Thread-safe.
 */
public final class ForgeryLimiter {
  static final int PER_NETWORK_MAX = 20;
  static final int TOTAL_MAX = 100;
  static final Duration WINDOW = Duration.ofMinutes(10);

  private static final Logger LOG = LoggerFactory.getLogger(ForgeryLimiter.class);
  private static final int NETWORKS_MAX = 50_000;

  private final LongSupplier nanoTime;

  /** Forged addresses in the current window by {@link ClientNetwork}. */
  private final Map<String, Integer> byNetwork = new HashMap<>();

  /** IPv4 /24 and IPv6 /32 networks that have sent a forged address in the current window. */
  private final Set<String> suspects = new HashSet<>();

  private long total;
  private long startNanos;

  /**
   * @param nanoTime monotonic clock
   */
  ForgeryLimiter(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /** Counts a forged address. */
  public void count(InetAddress client) {
    int ofNetwork;
    long ofNode;
    synchronized (this) {
      advance();
      ofNode = ++total;
      String network = ClientNetwork.of(client);
      boolean fits = byNetwork.size() < NETWORKS_MAX || byNetwork.containsKey(network);
      ofNetwork = fits ? byNetwork.merge(network, 1, Integer::sum) : 0;
      if (suspects.size() < NETWORKS_MAX) {
        suspects.add(surroundings(client));
      }
    }
    if (ofNode == TOTAL_MAX || (ofNetwork == PER_NETWORK_MAX && ofNode < TOTAL_MAX)) {
      LOG.warn(
          "many forged return paths or SRS addresses client={} ofNetwork={} ofNode={}",
          client.getHostAddress(),
          ofNetwork,
          ofNode);
    }
  }

  /** Returns whether the network of a client has reached its limit. */
  public synchronized boolean isBlocked(InetAddress client) {
    advance();
    return byNetwork.getOrDefault(ClientNetwork.of(client), 0) >= PER_NETWORK_MAX;
  }

  /** Returns whether the node has reached its limit. */
  public synchronized boolean isExhausted() {
    advance();
    return total >= TOTAL_MAX;
  }

  /** Returns whether a client may try a hash that is short enough to be guessed. */
  synchronized boolean admitsShortHash(InetAddress client) {
    boolean suspect = suspects.size() == NETWORKS_MAX || suspects.contains(surroundings(client));
    return !isBlocked(client) && !(isExhausted() && suspect);
  }

  private static String surroundings(InetAddress client) {
    return HexFormat.of().formatHex(client.getAddress(), 0, client instanceof Inet4Address ? 3 : 4);
  }

  private void advance() {
    long now = nanoTime.getAsLong();
    if (now - startNanos >= WINDOW.toNanos()) {
      startNanos = now;
      total = 0;
      byNetwork.clear();
      suspects.clear();
    }
  }
}
