package io.mailraft.queue.query;

import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.RestoreHold;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.Source;
import io.mailraft.queue.shard.row.SubjectWords;
import java.util.List;
import java.util.Optional;

/**
 * Search conditions for messages. A message matches if it has the sender, tag and words, and if one
 * of its deliveries has the recipient, zone and state together. ASCII letters are compared without
 * regard to case.
 *
 * @param recipient an address, or @ and a domain
 * @param sender envelope sender; an empty string for the null sender
 * @param tag one tag of the message
 * @param subjectWords words that the subject contains in any order, from {@link SubjectWords}
 * @param zone zone of a delivery
 * @param state state of a delivery
 * @param fromMillis earliest time of acceptance, inclusive
 * @param toMillis latest time of acceptance, exclusive
 * @param messageId value of the field Message-ID, without its angle brackets
 * @param account owner of the message, as for {@link MessageOwner#is}
 * @param senderDomain domain of the From field, or else of the envelope sender
 */
public record MessageQuery(
    Optional<String> recipient,
    Optional<String> sender,
    Optional<String> tag,
    List<String> subjectWords,
    Optional<String> zone,
    Optional<State> state,
    long fromMillis,
    long toMillis,
    Optional<String> messageId,
    Optional<String> account,
    Optional<String> senderDomain) {

  /** Upper bound, exclusive, of the times in message ids. */
  public static final long MILLIS_END = (1L << 44) - 1;

  public MessageQuery {
    subjectWords = List.copyOf(subjectWords);
  }

  /** Creates a query for any Message-ID, account and sender domain. */
  public MessageQuery(
      Optional<String> recipient,
      Optional<String> sender,
      Optional<String> tag,
      List<String> subjectWords,
      Optional<String> zone,
      Optional<State> state,
      long fromMillis,
      long toMillis) {
    this(
        recipient,
        sender,
        tag,
        subjectWords,
        zone,
        state,
        fromMillis,
        toMillis,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** State of a delivery. */
  public enum State {
    QUEUED,
    /** Claimed by a node, which sends it, or waits for a connection or a send permit. */
    ACTIVE,
    DEFERRED,
    HELD,
    DELIVERED,
    BOUNCED,
    EXPIRED,
    CANCELLED,
    SUPPRESSED;

    /** Returns the state of a listed delivery, as in its {@link DeliveryStatus}. */
    public static State of(ListedDelivery listed) {
      return DeliveryStatus.isLateBounce(listed.delivery())
          ? BOUNCED
          : of(listed.delivery().getState(), listed.claimed());
    }

    private static State of(DeliveryState stored, boolean claimed) {
      return switch (stored) {
        case QUEUED -> claimed ? ACTIVE : QUEUED;
        case DELIVERY_DEFERRED -> DEFERRED;
        case HELD -> HELD;
        case END_DELIVERED -> DELIVERED;
        case END_BOUNCED -> BOUNCED;
        case END_EXPIRED -> EXPIRED;
        case END_CANCELLED -> CANCELLED;
        case END_SUPPRESSED -> SUPPRESSED;
        case DELIVERY_STATE_UNSPECIFIED, UNRECOGNIZED ->
            throw new IllegalArgumentException("unknown delivery state " + stored);
      };
    }

    boolean open() {
      return compareTo(DELIVERED) < 0;
    }
  }

  /** Returns the most selective indexes for this query. */
  List<Source> sources() {
    if (messageId.isPresent()) {
      return List.of(new Source.WithMessageId(messageId.get()));
    }
    if (recipient.isPresent() && !recipient.get().startsWith("@")) {
      return MailAddress.spellings(recipient.get()).stream()
          .<Source>map(Source.Recipient::new)
          .toList();
    }
    if (tag.isPresent() && !hasTagOfHold()) {
      return List.of(new Source.Tag(tag.get()));
    }
    if (!subjectWords.isEmpty()) {
      return List.of(Source.ofSubject(subjectWords));
    }
    if (sender.isPresent()) {
      return MailAddress.spellings(sender.get()).stream().<Source>map(Source.Sender::new).toList();
    }
    return state.filter(State::open).isPresent()
        ? List.of(new Source.Open())
        : List.of(new Source.Open(), new Source.Ended());
  }

  boolean hasDeliveryConditions() {
    return recipient.isPresent() || zone.isPresent() || state.isPresent() || hasTagOfHold();
  }

  private boolean hasTagOfHold() {
    return tag.filter(RestoreHold::isTag).isPresent();
  }

  private boolean matchesTag(List<String> tags) {
    return tag.map(wanted -> tags.stream().anyMatch(each -> TimelineReader.same(wanted, each)))
        .orElse(true);
  }

  boolean matches(MessageSummary message) {
    return sender
            .filter(wanted -> !AddressFilter.of(wanted).matches(message.envelope().getSender()))
            .isEmpty()
        && (hasTagOfHold() || matchesTag(message.envelope().getTagsList()))
        && messageId
            .filter(wanted ->
                !TimelineReader.same(
                    wanted, MessageIdField.bare(message.envelope().getMessageId())))
            .isEmpty()
        && account.map(wanted -> MessageOwner.is(message.envelope(), wanted)).orElse(true)
        && senderDomain
            .map(wanted -> TimelineReader.same(wanted, message.envelope().getSenderDomain()))
            .orElse(true)
        && SubjectWords.contains(message.envelope(), subjectWords);
  }

  boolean matches(MessageSummary message, ListedDelivery listed) {
    StoredDelivery row = listed.delivery();
    return recipient.filter(wanted -> !isTo(row, wanted)).isEmpty()
        && matchesTag(RestoreHold.tags(message.envelope(), row))
        && zone.filter(wanted -> !wanted.equals(row.getZone())).isEmpty()
        && state.filter(wanted -> wanted != State.of(listed)).isEmpty();
  }

  private static boolean isTo(StoredDelivery row, String wanted) {
    return AddressFilter.of(wanted).matches(row.getAddress(), row.getDomain());
  }
}
