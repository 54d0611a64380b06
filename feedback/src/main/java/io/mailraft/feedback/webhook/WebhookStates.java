package io.mailraft.feedback.webhook;

import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.WebhookPositions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Replicated states of the endpoints by name. */
final class WebhookStates {
  /** Time for which the state of a removed endpoint is kept, in case it is added again. */
  private static final Duration REMOVED_KEPT = Duration.ofDays(1);

  private final KeyValueStore entries;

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
      throws QueueException, StateChangedException {
    boolean written = entries.write(List.of(WebhookPositions.NAMESPACE.put(name, next, revision)));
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

  /** Deletes the states of endpoints that were removed from the cluster document. */
  void deleteExcept(Set<String> names, long nowMillis) throws QueueException {
    entries.deleteUnchanged(
        entries
            .all(WebhookPositions.NAMESPACE, "")
            .filter(row -> !names.contains(row.key()))
            .filter(row -> nowMillis - row.writtenMillis() > REMOVED_KEPT.toMillis())
            .map(Row::deletion));
  }
}
