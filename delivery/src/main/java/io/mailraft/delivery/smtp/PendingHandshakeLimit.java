package io.mailraft.delivery.smtp;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.delivery.dns.DnsAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limit on the connections to one address that have not completed their handshake: greeting, EHLO
 * reply and TLS. IPv6 addresses count by /64. An address that has answered recently is exempt, even
 * if other addresses of its /64 do not answer. Thread-safe.
 */
public final class PendingHandshakeLimit {
  private static final int CONNECTIONS_MAX = 2;
  private static final Duration ANSWER_KEPT = Duration.ofMinutes(10);
  private static final int HOSTS_MAX = 10_000;
  private static final int IPV6_NETWORK_BYTES = 8;

  private final Cache<InetAddress, Boolean> answering =
      Caffeine.newBuilder().maximumSize(HOSTS_MAX).expireAfterWrite(ANSWER_KEPT).build();
  private final Map<InetAddress, Integer> open = new HashMap<>();

  /** A counted connection. */
  final class Entry {
    private final InetAddress address;
    private boolean ended;

    private Entry(InetAddress address) {
      this.address = address;
    }

    /** Stops counting the connection; only the first call has an effect. */
    void end(boolean answered) {
      synchronized (PendingHandshakeLimit.this) {
        if (!ended) {
          ended = true;
          open.computeIfPresent(network(address), (key, count) -> count == 1 ? null : count - 1);
          if (answered) {
            answering.put(address, true);
          } else {
            answering.invalidate(address);
          }
        }
      }
    }
  }

  /** Counts a connection that is about to be opened; empty if the limit is reached. */
  synchronized Optional<Entry> enter(InetAddress address) {
    InetAddress network = network(address);
    int count = open.getOrDefault(network, 0);
    if (count >= CONNECTIONS_MAX && answering.getIfPresent(address) == null) {
      return Optional.empty();
    }
    open.put(network, count + 1);
    return Optional.of(new Entry(address));
  }

  /** Returns the network under which an address counts: itself, or its IPv6 /64. */
  public static InetAddress network(InetAddress address) {
    byte[] bytes = address.getAddress();
    if (bytes.length > IPV6_NETWORK_BYTES) {
      Arrays.fill(bytes, IPV6_NETWORK_BYTES, bytes.length, (byte) 0);
    }
    return DnsAddresses.of(bytes);
  }
}
