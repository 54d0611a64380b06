package io.mailraft.queue.query;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.GroupRepliesRequest;
import io.mailraft.api.admin.GroupRepliesResponse;
import io.mailraft.api.admin.ReplyGroup;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.EnumNames;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.Event;
import io.mailraft.queue.shard.TimelineReader.EventRef;
import io.mailraft.queue.shard.TimelineReader.Position;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * One search for the refusals behind a figure of the statistics, grouped by their replies.
 *
 * <p>The search reads the timelines, because a delivery keeps only its last reply. It begins with
 * the newest messages of all shards, and ends after a limited time.
 */
final class ReplySearch {
  private static final Set<EventKind> REFUSALS =
      EnumSet.of(
          EventKind.EVENT_DEFERRED, EventKind.EVENT_BOUNCED, EventKind.EVENT_BOUNCE_REPORTED);

  private static final int BLOCK_ROWS = 500;
  private static final int GROUPS_MAX = 2_000;
  private static final int LISTED_MAX = 100;
  private static final int RECEIVERS_MAX = 5;

  private final MessageHistory history;
  private final List<TimelineReader> shards;
  private final GroupRepliesRequest request;
  private final Optional<ReplyCategory> category;
  private final long toMillis;
  private final Map<String, ReplyGroup.Builder> groups = new HashMap<>();
  private long refusals;

  /** For each shard with unread events, the position before which they are. Newest first. */
  private final PriorityQueue<EventRef> bounds =
      new PriorityQueue<>(Comparator.comparing(EventRef::message).reversed());

  /**
   * @throws IllegalArgumentException if the request is invalid; the message names the field
   */
  ReplySearch(MessageHistory history, List<TimelineReader> shards, GroupRepliesRequest request) {
    this.history = history;
    this.shards = shards;
    this.request = request;
    this.category =
        Optional.of(request.getCategory())
            .filter(name -> !name.isEmpty())
            .map(ReplySearch::category);
    this.toMillis =
        request.getToMillis() == 0
            ? MessageQuery.MILLIS_END
            : Math.min(request.getToMillis(), MessageQuery.MILLIS_END);
    if (request.getFromMillis() < 0 || request.getFromMillis() >= toMillis) {
      throw new IllegalArgumentException("the period must begin before its end");
    }
    if (request.getCursor().isEmpty()) {
      for (int shard = 0; shard < shards.size(); shard++) {
        bounds.add(new EventRef(new MessageId(toMillis << 20, shard), Position.START));
      }
    } else {
      Splitter.on('_').limit(shards.size()).split(request.getCursor()).forEach(this::addBound);
    }
  }

  private static ReplyCategory category(String name) {
    try {
      return EnumNames.parse(ReplyCategory.class, name);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("category: " + e.getMessage(), e);
    }
  }

  private void addBound(String text) {
    List<String> parts = Splitter.on('.').limit(3).splitToList(text);
    try {
      if (parts.size() < 3 || MessageId.parse(parts.getFirst()).shard() >= shards.size()) {
        throw new IllegalArgumentException("no position in a shard");
      }
      bounds.add(
          new EventRef(
              MessageId.parse(parts.getFirst()),
              new Position(Long.parseLong(parts.get(1)), Integer.parseInt(parts.get(2)))));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("cursor: must be the value of \"next\" of a response", e);
    }
  }

  private static String text(EventRef bound) {
    return bound.message() + "." + bound.position().index() + "." + bound.position().ordinal();
  }

  /**
   * Reads at least one block of events.
   *
   * @param time duration after which the search reads no further block
   */
  GroupRepliesResponse run(Duration time) {
    long endNanos = System.nanoTime() + time.toNanos();
    do {
      read(bounds.remove());
    } while (!bounds.isEmpty() && System.nanoTime() - endNanos < 0);
    GroupRepliesResponse.Builder response =
        GroupRepliesResponse.newBuilder()
            .setRefusals(refusals)
            .setNext(bounds.stream().map(ReplySearch::text).collect(Collectors.joining("_")))
            .setSearchedFromMillis(bounds.isEmpty() ? 0 : bounds.element().message().millis());
    history.deletedUntil().ifPresent(until -> response.setKeptFromMillis(until.toEpochMilli()));
    groups.values().stream()
        .sorted(
            Comparator.comparingLong(
                    (ReplyGroup.Builder group) -> -group.getDeferred() - group.getBounced())
                .thenComparing(ReplyGroup.Builder::getPattern))
        .limit(LISTED_MAX)
        .forEach(response::addGroups);
    return response.build();
  }

  private void read(EventRef bound) {
    TimelineReader shard = shards.get(bound.message().shard());
    List<Event> block = shard.eventsBefore(bound, BLOCK_ROWS);
    List<Event> candidates = block.stream().filter(event -> matches(event.details())).toList();
    shard.prefetchMessages(candidates.stream().map(Event::message).toList());
    shard.prefetchRecipients(candidates);
    Map<MessageId, Optional<MessageSummary>> messages = new HashMap<>();
    for (Event event : candidates) {
      // The timeline can have been deleted since the scan.
      Optional<MessageSummary> message =
          messages.computeIfAbsent(event.message(), id -> history.find(shard, id));
      Optional<StoredDelivery> delivery = shard.delivery(event.message(), event.details().getSeq());
      if (message.isPresent()
          && delivery.isPresent()
          && matches(message.get().envelope(), delivery.get(), event.details())) {
        count(event, delivery.get());
      }
    }
    if (block.size() == BLOCK_ROWS) {
      bounds.add(new EventRef(block.getLast().message(), block.getLast().position()));
    }
  }

  private boolean matches(StoredEvent event) {
    return REFUSALS.contains(event.getKind())
        && event.getStampMillis() >= request.getFromMillis()
        && event.getStampMillis() < toMillis
        && category
            .map(wanted -> ReplyCategories.stored(wanted) == event.getCategory())
            .orElse(true)
        && allows(request.getZone(), event.getZone());
  }

  /** Attributes an event as the statistics do. */
  private boolean matches(Envelope envelope, StoredDelivery delivery, StoredEvent event) {
    Envelope counted = delivery.getCopy() ? Envelope.getDefaultInstance() : envelope;
    boolean isReport = event.getKind() == EventKind.EVENT_BOUNCE_REPORTED;
    return allows(request.getReceiver(), receiver(event, delivery))
        && allows(request.getSource(), isReport ? delivery.getSource() : event.getSource())
        && allows(request.getSenderDomain(), counted.getSenderDomain())
        && (request.getTag().isEmpty()
            || counted.getTagsList().stream().anyMatch(tag -> allows(request.getTag(), tag)))
        && (request.getAccount().isEmpty()
            || (!MessageOwner.isReport(counted)
                && MessageOwner.is(counted, history.accounts().exact(request.getAccount()))));
  }

  private static boolean allows(String filter, String value) {
    return filter.isEmpty() || TimelineReader.same(filter, value);
  }

  private static String receiver(StoredEvent event, StoredDelivery delivery) {
    return event.getReceiver().isEmpty() ? delivery.getReceiver() : event.getReceiver();
  }

  private void count(Event event, StoredDelivery delivery) {
    refusals++;
    StoredEvent details = event.details();
    String pattern = ReplyPattern.of(details.getReply(), delivery.getDomain());
    if (groups.size() >= GROUPS_MAX && !groups.containsKey(pattern)) {
      return;
    }
    ReplyGroup.Builder group =
        groups.computeIfAbsent(pattern, _ -> ReplyGroup.newBuilder().setPattern(pattern));
    if (details.getKind() == EventKind.EVENT_DEFERRED) {
      group.setDeferred(group.getDeferred() + 1);
    } else {
      group.setBounced(group.getBounced() + 1);
    }
    String receiver = receiver(details, delivery);
    if (!receiver.isEmpty()
        && group.getReceiversCount() < RECEIVERS_MAX
        && !group.getReceiversList().contains(receiver)) {
      group.addReceivers(receiver);
    }
    if (details.getStampMillis() > group.getLastMillis()) {
      group
          .setLastMillis(details.getStampMillis())
          .setReply(details.getReply())
          .setCategory(ReplyCategories.name(details.getCategory()))
          .setId(event.message().toString())
          .setSeq(details.getSeq())
          .setRecipient(delivery.getAddress());
    }
  }
}
