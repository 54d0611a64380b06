package io.mailraft.admin.diagnose;

import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FindDeliveriesResponse;
import io.mailraft.api.admin.FoundDelivery;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery;
import java.util.List;
import java.util.Optional;

/**
 * Handler of {@code mailraft why ADDRESS}: finds the deliveries and refused submissions of an
 * address.
 */
public final class FindDeliveriesRpc {
  private static final int LIMIT_DEFAULT = 100;

  private final MessageHistory history;
  private final RefusedSubmissionSearch refused;

  public FindDeliveriesRpc(QueueAdministration queue) {
    this.history = queue.history();
    this.refused = new RefusedSubmissionSearch(queue);
  }

  /**
   * Returns the deliveries to an address, and the refused submissions to or from it.
   *
   * @throws IllegalArgumentException if the request is invalid
   */
  public FindDeliveriesResponse handle(FindDeliveriesRequest request) {
    String recipient = request.getRecipient();
    if (recipient.indexOf('@') < 1) {
      throw new IllegalArgumentException(
          "'%s' is not an address, like ada@example.net".formatted(recipient));
    }
    int limit = request.getLimit() == 0 ? LIMIT_DEFAULT : request.getLimit();
    if (limit < 1 || limit > MessageHistory.PAGE_MAX) {
      throw new IllegalArgumentException(
          "limit: %s is not in 1 to %d"
              .formatted(Integer.toUnsignedString(limit), MessageHistory.PAGE_MAX));
    }
    MessageQuery query =
        new MessageQuery(
            Optional.of(recipient),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            0,
            MessageQuery.MILLIS_END);
    MessagePage page = history.search(query, Optional.empty(), limit);
    FindDeliveriesResponse.Builder response =
        FindDeliveriesResponse.newBuilder()
            .setMore(page.next().isPresent())
            .setRefused(refused.find(recipient, OwnerFilter.ALL, limit));
    for (MessagePage.Match match : page.messages()) {
      for (ListedDelivery listed : match.deliveries()) {
        DeliveryStatus status = DeliveryStatus.of(listed);
        response.addDeliveries(
            FoundDelivery.newBuilder()
                .setId(match.message().id().toString())
                .setSeq(listed.seq())
                .setSender(match.message().envelope().getSender())
                .setSubject(match.message().envelope().getSubject())
                .setAcceptedMillis(match.message().envelope().getAcceptedMillis())
                .setState(status.stateName())
                .setReply(status.reply())
                .setLateBounce(status.lateBounce())
                .setComplained(status.complained()));
      }
    }
    return response.build();
  }
}
