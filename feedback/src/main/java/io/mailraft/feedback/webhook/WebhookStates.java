package io.mailraft.feedback.webhook;

import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.queue.control.KeyValueTable;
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

  private static final int ROWS_MAX = 1_000;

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

  private static Versioned versioned(KeyValueTable.Row row) {
    return new Versioned(WebhookPositions.parse(row.value()), row.revision());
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
    boolean written =
        entries.write(
            List.of(
                new KeyValueStore.Change(
                    WebhookPositions.NAMESPACE, name, Optional.of(next.toByteString()), revision)));
    Optional<Versioned> present = get(name);
    if (!written || present.isEmpty() || !present.get().state().equals(next)) {
      throw new StateChangedException(name);
    }
    return present.get();
  }

  /** Replaces a state by a function of the present one, for a command. */
  void update(String name, UnaryOperator<StoredWebhook> change) throws QueueException {
    entries.update(
        WebhookPositions.NAMESPACE,
        name,
        value ->
            Optional.of(
                change
                    .apply(
                        value
                            .map(WebhookPositions::parse)
                            .orElse(StoredWebhook.getDefaultInstance()))
                    .toByteString()));
  }

  /** Deletes the states of endpoints that were removed from the cluster document. */
  void deleteExcept(Set<String> names, long nowMillis) throws QueueException {
    for (KeyValueTable.Row row : entries.list(WebhookPositions.NAMESPACE, "", "", ROWS_MAX)) {
      if (!names.contains(row.key()) && nowMillis - row.writtenMillis() > REMOVED_KEPT.toMillis()) {
        entries.delete(WebhookPositions.NAMESPACE, row.key());
      }
    }
  }
}
