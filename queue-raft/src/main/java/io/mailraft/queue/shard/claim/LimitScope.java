package io.mailraft.queue.shard.claim;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.queue.shard.row.Lane;

/**
 * Lanes whose claims a node limits together.
 *
 * @param sender only the lanes of this sender, as {@link io.mailraft.runtime.flow.Sender#text};
 *     empty: those of all other senders
 */
public record LimitScope(String zone, String domain, String sender)
    implements Comparable<LimitScope> {
  /** Returns the scope of a limit. */
  public static LimitScope of(DomainLimit limit) {
    return new LimitScope(limit.getZone(), limit.getDomain(), limit.getSender());
  }

  /** Returns the scope of the domain of a lane. */
  public static LimitScope ofDomain(Lane lane) {
    return new LimitScope(lane.zone(), lane.domain(), "");
  }

  /** Returns the scope of the sender of a lane. */
  public static LimitScope ofSender(Lane lane) {
    return new LimitScope(lane.zone(), lane.domain(), lane.flow().sender().text());
  }

  /** Returns the scope of the same domain without a sender. */
  public LimitScope withoutSender() {
    return sender.isEmpty() ? this : new LimitScope(zone, domain, "");
  }

  /** Returns a limit with this scope. */
  public DomainLimit.Builder limit() {
    return DomainLimit.newBuilder().setZone(zone).setDomain(domain).setSender(sender);
  }

  /** Keeps hash tables fast if a sender chooses names with the same hash. */
  @Override
  public int compareTo(LimitScope other) {
    int order = domain.compareTo(other.domain);
    order = order != 0 ? order : zone.compareTo(other.zone);
    return order != 0 ? order : sender.compareTo(other.sender);
  }
}
