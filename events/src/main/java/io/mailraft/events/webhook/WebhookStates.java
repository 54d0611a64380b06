package io.mailraft.events.webhook;

import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.WebhookPositions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Replicated states of the endpoints by name. */
final class WebhookStates {
  /** Time for which the state of a removed endpoint is kept, in case it is added again. */
  private static final Duration REMOVED_KEPT = Duration.ofDays(1);

  /**
   * Writes of senders at the same time. Many endpoints must not delay the leases in the control
   * group.
   */
  private static final int WRITES_MAX = 32;

  private final KeyValueStore entries;
  private final Semaphore writes = new Semaphore(WRITES_MAX, true);

  WebhookStates(KeyValueStore entries) {
    this.entries = entries;
  }

  /**
   * State of an endpoint.
   *
   * @param revision revision in the key-value store; 0 if it is not stored yet
   */
  record Versioned(StoredWebhook state, long revision) {}

  Optional<Versioned> get(String name) {
    return entries.get(WebhookPositions.NAMESPACE, name).map(WebhookStates::versioned);
  }

  private static Versioned versioned(Row<StoredWebhook> row) {
    return new Versioned(row.value(), row.revision());
  }

  /**
   * Replaces a state.
   *
   * @param revision revision that the state must have
   * @throws StateChangedException if the state has another revision
   * @throws QueueException if the result is unknown
   */
  Versioned write(String name, StoredWebhook next, long revision)
      throws QueueException, StateChangedException, InterruptedException {
    boolean written;
    writes.acquire();
    try {
      written = entries.write(List.of(WebhookPositions.NAMESPACE.put(name, next, revision)));
    } finally {
      writes.release();
    }
    Optional<Versioned> present = get(name);
    if (!written || present.isEmpty() || !present.get().state().equals(next)) {
      throw new StateChangedException(name);
    }
    return present.get();
  }

  /** Replaces a state by a function of the present one, for a command. */
  void update(String name, UnaryOperator<StoredWebhook> change) throws QueueException {
    var _ =
        entries.update(
            WebhookPositions.NAMESPACE,
            name,
            state -> Optional.of(change.apply(state.orElse(StoredWebhook.getDefaultInstance()))));
  }

  /**
   * Deletes the states and refused events of removed endpoints. Those of accounts are deleted at
   * once, because their names are not used again.
   *
   * @param present returns the names of all endpoints; it is called after the rows were read
   */
  void deleteExcept(Supplier<Set<String>> present, long nowMillis) throws QueueException {
    List<Candidate> candidates =
        Stream.<Row<?>>concat(
                entries.all(WebhookPositions.NAMESPACE, ""),
                entries.all(RefusedEvents.NAMESPACE, ""))
            .filter(row ->
                row.key().startsWith(AccountWebhooks.ID_PREFIX)
                    || nowMillis - row.writtenMillis() > REMOVED_KEPT.toMillis())
            .map(row -> new Candidate(row.key(), row.deletion()))
            .toList();
    Set<String> names = present.get();
    entries.deleteUnchanged(
        candidates.stream().filter(row -> !names.contains(row.name())).map(Candidate::deletion));
  }

  private record Candidate(String name, EntryChange deletion) {}
}
