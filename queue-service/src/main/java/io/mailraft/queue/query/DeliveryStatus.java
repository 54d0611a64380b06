package io.mailraft.queue.query;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageQuery.State;
import java.util.Locale;

/**
 * Answer to the question whether a recipient got a message. All commands, APIs and pages show it.
 *
 * <p>The stored final state of a delivery never changes (I2). The status combines it with the
 * reports that arrived later.
 *
 * @param state {@code BOUNCED} also after a late bounce
 * @param reply text that explains the state: the last reply of the receiver, the reply in a late
 *     bounce, or author and reason of a hold or a cancellation; empty if there is none
 * @param category name of the category of {@code reply}; empty if it is no refusal
 * @param lateBounce whether the receiver has accepted the message, and returned it afterwards
 * @param complained whether the recipient has reported the message as spam
 */
public record DeliveryStatus(
    State state, String reply, String category, boolean lateBounce, boolean complained) {
  /** Returns the status of a delivery. */
  public static DeliveryStatus of(ListedDelivery listed) {
    StoredDelivery row = listed.delivery();
    State state = State.of(listed);
    if (state == State.HELD) {
      return new DeliveryStatus(state, row.getHeldReason(), "", false, row.hasComplaint());
    }
    boolean late = isLateBounce(row);
    return new DeliveryStatus(
        state,
        late ? row.getReportedBounce().getReply() : row.getReply(),
        ReplyCategories.name(lastRefusal(row)),
        late,
        row.hasComplaint());
  }

  /**
   * Returns whether a delivered message came back. A complaint proves that somebody has read the
   * message, so a bounce then concerns only another member of an alias.
   */
  static boolean isLateBounce(StoredDelivery row) {
    return row.getState() == DeliveryState.END_DELIVERED
        && row.hasReportedBounce()
        && !row.hasComplaint();
  }

  /** Returns the category of the last refusal, which a held delivery keeps for selections. */
  public static ReplyCategory lastRefusal(StoredDelivery row) {
    return isLateBounce(row) ? row.getReportedBounce().getCategory() : row.getCategory();
  }

  /** Returns the name of the state in the APIs, like {@code delivered}. */
  public String stateName() {
    return state.name().toLowerCase(Locale.ROOT);
  }
}
