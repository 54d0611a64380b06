package io.mailraft.queue.shard.row;

/**
 * Deliveries of one zone to one recipient domain.
 *
 * @param zone sending zone
 * @param domain recipient domain
 */
public record Lane(String zone, String domain) implements Comparable<Lane> {
  /** Keeps hash tables fast if a sender chooses names with the same hash. */
  @Override
  public int compareTo(Lane other) {
    int order = domain.compareTo(other.domain);
    return order != 0 ? order : zone.compareTo(other.zone);
  }
}
