package io.mailraft.feedback.webhook;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.ingress.http.v1.events.EventJson;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.WebhookPositions;
import io.mailraft.queue.store.ReplicaUnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sender of the events of one endpoint, with a thread of its own.
 *
 * <p>Before a batch is sent, its end is written to the replicated state of the endpoint. The same
 * write confirms the batch before. So after a failure of this node, the next sender repeats at most
 * one batch, with the same events and the same id.
 */
final class WebhookSender {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookSender.class);

  /** Time without events after which the last batch is confirmed by a write of its own. */
  private static final Duration IDLE = Duration.ofSeconds(1);

  /** Minimum time between two batches if no events are waiting. Limits the writes per second. */
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(200);

  /** Time between writes of the position while no event matches the filters. */
  private static final Duration POSITION_INTERVAL = Duration.ofSeconds(30);

  private static final Duration QUEUE_RETRY = Duration.ofSeconds(1);
  private static final Duration ERROR_RETRY = Duration.ofSeconds(30);

  /** Maximum number of requests at the same time, for formats with one request for each event. */
  private static final int PARALLEL_REQUESTS = 10;

  private static final int ERROR_CHARS_MAX = 300;

  private final WebhookConfig endpoint;
  private final WebhookStates states;
  private final Queue queue;
  private final EventJson json;
  private final WebhookClient client;
  private final WebhookMetrics metrics;
  private final InstantSource clock;
  private final Semaphore changes = new Semaphore(0);
  private final Thread thread;
  private volatile boolean open = true;
  private boolean retryNow;

  private WebhookStates.Versioned stored =
      new WebhookStates.Versioned(StoredWebhook.getDefaultInstance(), 0);

  /**
   * Creates a sender, which begins with {@link #start}.
   *
   * @param start time from which a new endpoint gets events
   */
  WebhookSender(
      WebhookConfig endpoint,
      WebhookStates states,
      Queue queue,
      EventJson json,
      WebhookClient client,
      WebhookMetrics metrics,
      InstantSource clock,
      Instant start) {
    this.endpoint = endpoint;
    this.states = states;
    this.queue = queue;
    this.json = json;
    this.client = client;
    this.metrics = metrics;
    this.clock = clock;
    this.thread = Thread.ofVirtual().name("webhook-" + endpoint.name()).unstarted(() -> run(start));
  }

  /**
   * Starts the thread.
   *
   * @param retryNow whether a failed request is repeated at once, because its cause may be gone
   */
  void start(boolean retryNow) {
    this.retryNow = retryNow;
    thread.start();
  }

  WebhookConfig endpoint() {
    return endpoint;
  }

  /** Called after the state of the endpoint has changed. Does not block. */
  void onChange() {
    changes.release();
  }

  private void run(Instant start) {
    while (open) {
      try {
        takeOver(start);
        if (WebhookPositions.isDisabled(endpoint, stored.state())) {
          awaitChange(Long.MAX_VALUE);
        } else {
          send();
        }
      } catch (StateChangedException e) {
        LOG.debug("webhook state reloaded webhook={}", endpoint.name(), e);
      } catch (QueueException | ReplicaUnavailableException e) {
        LOG.debug("webhook interrupted, retrying webhook={}", endpoint.name(), e);
        pause(QUEUE_RETRY);
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeException e) {
        LOG.error("webhook failed, retrying webhook={}", endpoint.name(), e);
        pause(ERROR_RETRY);
      }
    }
  }

  private void pause(Duration time) {
    try {
      Thread.sleep(time); // There is nothing to wait for: the last error was unexpected.
    } catch (InterruptedException e) {
      open = false;
    }
  }

  /**
   * Reads the state and writes it again. The write fails if this node has not applied a newer state
   * yet, and it makes the writes of an earlier sender fail.
   */
  private void takeOver(Instant start) throws QueueException, StateChangedException {
    changes.drainPermits();
    Optional<WebhookStates.Versioned> found = states.get(endpoint.name());
    StoredWebhook state =
        found
            .map(WebhookStates.Versioned::state)
            .orElseGet(() -> startingAt(queue.history(), start));
    stored =
        states.write(
            endpoint.name(),
            retryNow ? state.toBuilder().clearNextMillis().build() : state,
            found.map(WebhookStates.Versioned::revision).orElse(0L));
    retryNow = false;
  }

  /** Returns the state of an endpoint that gets the events from a time on. */
  static StoredWebhook startingAt(MessageHistory history, Instant start) {
    return StoredWebhook.newBuilder()
        .setCursor(history.at(start).toString())
        .setCursorMillis(start.toEpochMilli())
        .build();
  }

  /** Sends batches until the sender is closed, or the state changes. */
  private void send() throws QueueException, StateChangedException, InterruptedException {
    MessageHistory history = queue.history();
    StoredWebhook state = stored.state();
    try (EventBatchReader reader = reader(history, state)) {
      Optional<WebhookBatch> interrupted = interrupted(reader, state);
      if (interrupted.isPresent()) {
        state = deliver(state, interrupted.get());
      }
    }
    try (EventBatchReader reader = reader(history, state)) {
      boolean confirmed = state.equals(stored.state());
      long written = System.nanoTime();
      while (open) {
        long begin = System.nanoTime();
        WebhookBatch batch = reader.next(IDLE);
        if (changes.tryAcquire()) {
          changes.drainPermits();
          checkState();
        }
        if (!batch.isEmpty()) {
          state = write(sending(state, batch));
          state = deliver(state, batch);
          confirmed = false;
          if (!batch.full()) {
            pauseUntil(begin + BATCH_INTERVAL.toNanos());
          }
        } else if (!batch.end().toString().equals(stored.state().getCursor())
            && (!confirmed || System.nanoTime() - written > POSITION_INTERVAL.toNanos())) {
          state = write(received(state, batch));
          confirmed = true;
          written = System.nanoTime();
        }
      }
      if (!confirmed) {
        var _ = write(state);
      }
    }
  }

  private EventBatchReader reader(MessageHistory history, StoredWebhook state) {
    return new EventBatchReader(
        history, json, endpoint, EventCursor.parse(state.getCursor()), state.getCursorMillis());
  }

  private static void pauseUntil(long nanos) throws InterruptedException {
    long left = nanos - System.nanoTime();
    if (left > 0) {
      TimeUnit.NANOSECONDS.sleep(left); // Collects events for the next batch.
    }
  }

  private StoredWebhook write(StoredWebhook next) throws QueueException, StateChangedException {
    stored = states.write(endpoint.name(), next, stored.revision());
    return next;
  }

  /**
   * Returns the batch that was being sent when the last sender stopped. Returns nothing if it would
   * differ, because the filters were changed or events were deleted. Its events are then part of
   * other batches.
   */
  private Optional<WebhookBatch> interrupted(EventBatchReader reader, StoredWebhook state)
      throws QueueException, InterruptedException {
    if (state.getBatchEnd().isEmpty()) {
      return Optional.empty();
    }
    Optional<WebhookBatch.Lost> lost =
        state.getLostUntilMillis() == 0
            ? Optional.empty()
            : Optional.of(
                new WebhookBatch.Lost(state.getLostFromMillis(), state.getLostUntilMillis()));
    EventCursor end = EventCursor.parse(state.getBatchEnd());
    if (!batchId(state, end, lost).equals(state.getBatchId())) {
      return Optional.empty();
    }
    return reader.repeat(end, lost);
  }

  private String batchId(StoredWebhook state, EventCursor end, Optional<WebhookBatch.Lost> lost) {
    return RequestFormat.id(
        String.join(
            "|",
            endpoint.name(),
            state.getCursor(),
            // Positions alone occur again in a cluster that was set up again.
            Long.toString(state.getCursorMillis()),
            end.toString(),
            lost.toString(),
            endpoint.format().name(),
            endpoint.events().toString()));
  }

  private StoredWebhook sending(StoredWebhook state, WebhookBatch batch) {
    return StoredWebhook.newBuilder()
        .setCursor(state.getCursor())
        .setCursorMillis(state.getCursorMillis())
        .setBatchEnd(batch.end().toString())
        .setBatchId(batchId(state, batch.end(), batch.lost()))
        .setBatchMillis(batch.startMillis())
        .setLostFromMillis(batch.lost().map(WebhookBatch.Lost::fromMillis).orElse(0L))
        .setLostUntilMillis(batch.lost().map(WebhookBatch.Lost::untilMillis).orElse(0L))
        .build();
  }

  private static StoredWebhook received(StoredWebhook state, WebhookBatch batch) {
    return StoredWebhook.newBuilder()
        .setCursor(batch.end().toString())
        .setCursorMillis(Math.max(batch.endMillis(), state.getCursorMillis()))
        .build();
  }

  /**
   * Sends a batch until the endpoint has accepted it. Returns the next state, which is not written
   * yet.
   *
   * @throws StateChangedException if the endpoint was disabled, or a command has changed the state
   */
  private StoredWebhook deliver(StoredWebhook sending, WebhookBatch batch)
      throws QueueException, StateChangedException, InterruptedException {
    List<RequestFormat.Entry> entries = new ArrayList<>(batch.entries());
    batch
        .lost()
        .ifPresent(
            lost -> {
              LOG.warn(
                  "events deleted before a webhook received them webhook={} from={} until={}",
                  endpoint.name(),
                  Instant.ofEpochMilli(lost.fromMillis()),
                  Instant.ofEpochMilli(lost.untilMillis()));
              if (endpoint.format() == WebhookConfig.Format.STANDARD) {
                entries.addFirst(RequestFormat.gap(lost.fromMillis(), lost.untilMillis()));
              }
            });
    List<WebhookRequest> open =
        entries.isEmpty()
            ? List.of()
            : RequestFormat.requests(endpoint.format(), entries, sending.getBatchId());
    StoredWebhook state = sending;
    while (!open.isEmpty()) {
      awaitChange(state.getNextMillis());
      Attempt attempt = attempt(open);
      open = attempt.open();
      if (attempt.failure().isPresent()) {
        state = failed(state, attempt.failure().get());
      }
    }
    if (state.getFailures() > 0) {
      LOG.info("webhook works again webhook={} failures={}", endpoint.name(), state.getFailures());
    }
    metrics.accepted(endpoint.name(), entries.size());
    return received(state, batch);
  }

  /**
   * Result of an attempt to send requests.
   *
   * @param open requests that the endpoint has not accepted
   * @param failure one of the failures
   */
  private record Attempt(List<WebhookRequest> open, Optional<WebhookResponse> failure) {}

  private Attempt attempt(List<WebhookRequest> requests) throws InterruptedException {
    List<WebhookResponse> responses = responses(requests);
    List<WebhookRequest> left = new ArrayList<>();
    Optional<WebhookResponse> failure = Optional.empty();
    for (int i = 0; i < requests.size(); i++) {
      WebhookResponse response = responses.get(i);
      metrics.responded(endpoint.name(), response);
      if (!response.isSuccess()) {
        left.add(requests.get(i));
        failure = failure.filter(WebhookResponse::isGone).or(() -> Optional.of(response));
      }
    }
    return new Attempt(left, failure);
  }

  private List<WebhookResponse> responses(List<WebhookRequest> requests)
      throws InterruptedException {
    if (requests.size() == 1) {
      return List.of(client.send(endpoint, requests.getFirst()));
    }
    List<WebhookResponse> responses = new ArrayList<>();
    try (ExecutorService threads =
        Executors.newFixedThreadPool(
            PARALLEL_REQUESTS, Thread.ofVirtual().name(thread.getName() + "-", 0).factory())) {
      try {
        for (Future<WebhookResponse> future :
            threads.invokeAll(
                requests.stream()
                    .map(
                        request ->
                            (java.util.concurrent.Callable<WebhookResponse>)
                                () -> client.send(endpoint, request))
                    .toList())) {
          responses.add(future.get());
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("cannot send a request", e);
      } finally {
        threads.shutdownNow();
      }
    }
    return responses;
  }

  private StoredWebhook failed(StoredWebhook state, WebhookResponse response)
      throws QueueException, StateChangedException {
    long now = clock.millis();
    String error = response.failure();
    StoredWebhook.Builder next =
        state.toBuilder()
            .setFailures(state.getFailures() + 1)
            .setFailingSinceMillis(state.getFailures() == 0 ? now : state.getFailingSinceMillis())
            .setError(error.substring(0, Math.min(ERROR_CHARS_MAX, error.length())));
    if (response.isGone()) {
      var _ = write(next.setDisabledUrl(endpoint.url().toString()).build());
      LOG.warn("webhook disabled webhook={} status=410", endpoint.name());
      queue.addClusterEvent(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.WEBHOOK_DISABLED)
              .setText(
                  "webhook "
                      + endpoint.name()
                      + " was disabled, because its URL has answered 410 Gone; enable it with:"
                      + " mailraft webhook retry "
                      + endpoint.name())
              .build());
      throw new StateChangedException(endpoint.name());
    }
    Duration delay = RetryDelay.after(next.getFailures(), response);
    if (state.getFailures() == 0) {
      LOG.warn(
          "webhook fails, retrying webhook={} error={}",
          endpoint.name(),
          WebhookResponse.withoutAnswer(error));
    }
    return write(next.setNextMillis(now + delay.toMillis()).build());
  }

  /**
   * Waits for a time.
   *
   * @param untilMillis Unix milliseconds
   * @throws StateChangedException if a command has changed the state, or the sender was closed
   */
  private void awaitChange(long untilMillis) throws StateChangedException, InterruptedException {
    while (open) {
      long left = untilMillis - clock.millis();
      if (left <= 0) {
        return;
      }
      if (changes.tryAcquire(left, TimeUnit.MILLISECONDS)) {
        checkState();
      }
    }
    throw new StateChangedException(endpoint.name());
  }

  /**
   * Checks that the last write was one of this sender.
   *
   * @throws StateChangedException if a command or another node has written the state since then
   */
  private void checkState() throws StateChangedException {
    if (states
        .get(endpoint.name())
        .filter(present -> present.revision() == stored.revision())
        .isEmpty()) {
      throw new StateChangedException(endpoint.name());
    }
  }

  /**
   * Stops the sender. A request in progress can finish until {@link #end}, so that the next sender
   * does not repeat it.
   */
  void stop() {
    open = false;
    changes.release();
  }

  /**
   * Waits until the sender has stopped. Interrupts it after a time.
   *
   * @param deadlineNanos end of the wait, as {@link System#nanoTime}
   */
  void end(long deadlineNanos) {
    try {
      if (!thread.join(Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime())))) {
        thread.interrupt();
      }
    } catch (InterruptedException e) {
      thread.interrupt();
      Thread.currentThread().interrupt();
    }
  }
}
