package io.mailraft.policy.srs;

import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.limit.WindowCounter;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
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

  /** Forged addresses by {@link ClientNetwork}. */
  private final WindowCounter<String> byNetwork;

  /** Forged addresses by IPv4 /24 and IPv6 /32 networks. */
  private final WindowCounter<String> suspects;

  ForgeryLimiter(LongSupplier nanoTime) {
    this.byNetwork = new WindowCounter<>(WINDOW, nanoTime);
    this.suspects = new WindowCounter<>(WINDOW, nanoTime);
  }

  /** Counts a forged address. */
  public void count(InetAddress client) {
    long ofNetwork;
    long ofNode;
    synchronized (this) {
      ofNetwork = byNetwork.add(ClientNetwork.of(client));
      suspects.add(surroundings(client));
      ofNode = suspects.total();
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
  public boolean isBlocked(InetAddress client) {
    return byNetwork.count(ClientNetwork.of(client)) >= PER_NETWORK_MAX;
  }

  /** Returns whether the node has reached its limit. */
  public boolean isExhausted() {
    return suspects.total() >= TOTAL_MAX;
  }

  /** Returns whether a client may try a hash that is short enough to be guessed. */
  boolean admitsShortHash(InetAddress client) {
    boolean suspect = suspects.isFull() || suspects.count(surroundings(client)) > 0;
    return !isBlocked(client) && !(isExhausted() && suspect);
  }

  private static String surroundings(InetAddress client) {
    return HexFormat.of().formatHex(client.getAddress(), 0, client instanceof Inet4Address ? 3 : 4);
  }
}
