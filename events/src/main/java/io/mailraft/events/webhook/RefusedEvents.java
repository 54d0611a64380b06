package io.mailraft.events.webhook;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.stored.StoredRefusedEvent;
import io.mailraft.api.stored.StoredRefusedEvents;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.StoredTexts;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Replicated lists of the events that were set aside, by the name of the endpoint that refuses
 * them. Thread-safe.
 */
record RefusedEvents(KeyValueStore entries, InstantSource clock) {
  static final Namespace<StoredRefusedEvents> NAMESPACE =
      Namespace.of("webhook-refused", StoredRefusedEvents.parser(), EntryBackup.BACKUP_OMITTED);

  /**
   * Size of a list. An endpoint with a full list keeps its events waiting, so none is dropped
   * without a trace.
   */
  static final int EVENTS_MAX = 100;

  private static final Duration KEPT = Duration.ofDays(7);
  private static final int TEXT_CHARS_MAX = 320;

  /** Returns the events of an endpoint, oldest first. */
  List<StoredRefusedEvent> list(String name) {
    return current(entries.value(NAMESPACE, name));
  }

  private List<StoredRefusedEvent> current(Optional<StoredRefusedEvents> stored) {
    long oldest = clock.millis() - KEPT.toMillis();
    return stored.stream()
        .flatMap(list -> list.getEventsList().stream())
        .filter(event -> event.getRefusedMillis() >= oldest)
        .toList();
  }

  /** Adds an event, unless the list has it. Returns false if the list is full. */
  boolean add(String name, RequestFormat.Entry entry, WebhookResponse response)
      throws QueueException {
    StoredRefusedEvent added =
        StoredRefusedEvent.newBuilder()
            .setId(entry.id())
            .setType(entry.subject().type())
            .setTimeMillis(entry.millis())
            .setMessage(entry.subject().message())
            .setRecipient(StoredTexts.shortened(entry.subject().recipient(), TEXT_CHARS_MAX))
            .setRefusedMillis(clock.millis())
            .setError(response.failure())
            .build();
    var _ =
        entries.update(
            NAMESPACE,
            name,
            stored -> {
              List<StoredRefusedEvent> events = current(stored);
              return events.size() >= EVENTS_MAX || has(events, entry)
                  ? stored
                  : Optional.of(
                      StoredRefusedEvents.newBuilder()
                          .addAllEvents(events)
                          .addEvents(added)
                          .build());
            });
    return has(list(name), entry);
  }

  private static boolean has(List<StoredRefusedEvent> events, RequestFormat.Entry entry) {
    return events.stream().anyMatch(event -> event.getId().equals(entry.id()));
  }

  /** Deletes the events that are no longer listed, because they name recipients (I17). */
  void deleteExpired() throws QueueException {
    for (String name : entries.all(NAMESPACE, "").map(Row::key).toList()) {
      var _ =
          entries.update(
              NAMESPACE,
              name,
              stored ->
                  Optional.of(current(stored))
                      .filter(events -> !events.isEmpty())
                      .map(
                          events -> StoredRefusedEvents.newBuilder().addAllEvents(events).build()));
    }
  }

  /** Empties the list of an endpoint. Returns the number of its events. */
  int clear(String name) throws QueueException {
    return current(entries.update(NAMESPACE, name, _ -> Optional.empty()).before()).size();
  }
}
