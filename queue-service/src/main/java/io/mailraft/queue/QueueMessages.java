package io.mailraft.queue;

import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.NextHopState;
import io.mailraft.config.zone.RefusedMail;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.query.WaitEstimates;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.replica.NextHopStates;
import io.mailraft.queue.replica.RefusedMailStore;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.statistics.StatisticsQuery;
import java.util.Map;
import java.util.TreeMap;

/** Queued and ended messages: reads, statistics, and operations on single messages. Thread-safe. */
public interface QueueMessages extends ClusterControl {
  /** Returns read access to the whole queue. */
  default QueueBrowser browser() {
    return browser(OwnerFilter.ALL);
  }

  /** Returns read access to the messages that a filter includes. */
  default QueueBrowser browser(OwnerFilter filter) {
    return browser(filter, ReadMeter.NONE);
  }

  /** Like {@link #browser(OwnerFilter)}, for one thread whose reads a meter can delay. */
  QueueBrowser browser(OwnerFilter filter, ReadMeter meter);

  /** Returns the history of all messages. */
  default MessageHistory history() {
    return history(OwnerFilter.ALL);
  }

  /** Returns the history of the messages that a filter includes. */
  default MessageHistory history(OwnerFilter filter) {
    return history(filter, ReadMeter.NONE);
  }

  /** Like {@link #history(OwnerFilter)}, for one thread whose reads a meter can delay. */
  MessageHistory history(OwnerFilter filter, ReadMeter meter);

  /** Returns estimates of waiting times for one request, about the messages of a filter. */
  default WaitEstimates estimates(OwnerFilter filter, ReadMeter meter) {
    return new WaitEstimates(
        browser(filter, meter), history(filter, meter), this::weight, clusterClock().instant());
  }

  /** Returns estimates of waiting times for one request of an operator. */
  default WaitEstimates estimates() {
    return estimates(OwnerFilter.ALL, ReadMeter.NONE);
  }

  /** Returns access to the operations for deliveries. */
  default MessageOperations operations() {
    return operations(OwnerFilter.ALL);
  }

  /** Returns access to the operations for deliveries of the messages that a filter includes. */
  MessageOperations operations(OwnerFilter filter);

  /** Returns exact delivery counts by zone, over all shards. */
  default Map<String, DeliveryCounts> zones() {
    return browser().zones();
  }

  /** Returns exact delivery counts of one lane, over all shards. */
  DeliveryCounts domain(String zone, String domain);

  /**
   * Returns statistics, as applied by this node.
   *
   * @param owner messages that the caller may read
   * @throws IllegalArgumentException if the request is invalid
   */
  default GetStatisticsResponse statistics(
      GetStatisticsRequest request, OwnerFilter owner, ReadMeter meter) {
    return new StatisticsQuery(
            entries(), accounts(), request, owner, meter, clusterClock().instant())
        .read();
  }

  /** Returns the checks of the names in one request. */
  default KnownNames names(ReadMeter meter) {
    return new KnownNames(this, meter);
  }

  /** Like {@link #names(ReadMeter)}, without delays. */
  default KnownNames names() {
    return names(ReadMeter.NONE);
  }

  /** Returns the weight of the account with an id. */
  int weight(String accountId);

  /**
   * Opens the content of an open message.
   *
   * @throws QueueException if this node's replica has no open message with this id
   */
  MessageContent open(MessageId id) throws QueueException;

  /** Returns the zones with open mail whose next hop accepts no mail, each with a reply. */
  default Map<String, String> refusedZones() {
    NextHopStates states = new NextHopStates(entries());
    RefusedMailStore refusals = new RefusedMailStore(entries());
    Map<String, String> replies = new TreeMap<>();
    for (ZoneConfig zone : settings().orElse(ClusterDocumentSettings.NONE).zones().values()) {
      states
          .read(zone)
          .filter(NextHopState::refusesAll)
          .map(NextHopState::reply)
          .or(() ->
              zone.hosts().stream()
                  .flatMap(host -> refusals.read(zone, host).stream())
                  .filter(RefusedMail::isRefusing)
                  .map(RefusedMail::reply)
                  .findFirst())
          .filter(_ ->
              !zones().getOrDefault(zone.name(), DeliveryCounts.ZERO).equals(DeliveryCounts.ZERO))
          .ifPresent(reply -> replies.put(zone.name(), reply));
    }
    return replies;
  }
}
