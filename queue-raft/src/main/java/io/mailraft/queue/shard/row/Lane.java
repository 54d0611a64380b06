package io.mailraft.queue.shard.row;

import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.Flows;
import io.mailraft.runtime.flow.Flow;

/**
 * Deliveries of one flow from one zone to one recipient domain.
 *
 * @param zone sending zone
 * @param domain recipient domain
 */
public record Lane(String zone, String domain, Flow flow) implements Comparable<Lane> {
  /** Creates the lane of mail without a sender and with the normal priority. */
  public Lane(String zone, String domain) {
    this(zone, domain, Flow.DEFAULT);
  }

  /** Returns the lane that a reference names. */
  public static Lane of(DeliveryRef ref) {
    return new Lane(ref.getZone(), ref.getDomain(), Flow.parse(ref.getFlow()));
  }

  /** Returns the lane of an open delivery. */
  public static Lane of(StoredDelivery row) {
    return new Lane(row.getZone(), row.getDomain(), Flows.of(row));
  }

  /** Returns the lane of a new delivery. */
  public static Lane of(Envelope envelope, Recipient recipient) {
    return new Lane(
        recipient.getZone(),
        recipient.getDomain(),
        new Flow(Flows.sender(envelope, recipient), Flows.priority(envelope, recipient)));
  }

  /** Returns a reference to a delivery of this lane. */
  public DeliveryRef.Builder ref(DeliveryId delivery) {
    return DeliveryRef.newBuilder()
        .setId(delivery.message().toByteString())
        .setSeq(delivery.seq())
        .setZone(zone)
        .setDomain(domain)
        .setFlow(flow.text());
  }

  /** Returns the length of the names that clients can choose, for estimates of memory. */
  public int chars() {
    return domain.length() + flow.sender().domain().length() + flow.sender().account().length();
  }

  /** Keeps hash tables fast if a sender chooses names with the same hash. */
  @Override
  public int compareTo(Lane other) {
    int order = domain.compareTo(other.domain);
    order = order != 0 ? order : zone.compareTo(other.zone);
    return order != 0 ? order : flow.compareTo(other.flow);
  }
}
