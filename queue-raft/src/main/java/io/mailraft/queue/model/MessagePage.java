package io.mailraft.queue.model;

import java.util.List;
import java.util.Optional;

/**
 * One page of search results, newest first.
 *
 * @param messages matching messages. The page can be short or empty although the search is not
 *     complete, because the number of rows that are read for one page is limited
 * @param next start of the next page; empty if the search is complete
 */
public record MessagePage(List<Match> messages, Optional<MessageId> next) {

  /**
   * A matching message.
   *
   * @param deliveries the first matching deliveries, at most 10
   */
  public record Match(MessageSummary message, List<ListedDelivery> deliveries) {
    public Match {
      deliveries = List.copyOf(deliveries);
    }
  }

  public MessagePage {
    messages = List.copyOf(messages);
  }
}
