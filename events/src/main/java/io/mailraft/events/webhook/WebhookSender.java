package io.mailraft.events.webhook;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.events.format.EventJson;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.WebhookPositions;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

  private static final int ERROR_CHARS_MAX = 300;

  /** Like {@link #BATCH_INTERVAL}, for the endpoints of accounts, of which there are many. */
  private static final Duration ACCOUNT_BATCH_INTERVAL = Duration.ofSeconds(1);

  /** Limits of the events after a batch that a {@link RefusalSearch} gets. */
  private static final int FOLLOWING_MAX = 100;

  private static final int FOLLOWING_BYTES_MAX = 128 << 10;

  /**
   * Old events are skipped when they exceed the maximum age by this part of it, so that there are
   * few gaps.
   */
  private static final int AGE_TOLERANCE_DIVISOR = 10;

  private final WebhookConfig endpoint;
  private final WebhookStates states;
  private final QueueMessages queue;
  private final SharedEventReader events;
  private final RefusedEvents refused;
  private final EventJson json;
  private final WebhookClient client;
  private final WebhookMetrics metrics;
  private final InstantSource clock;
  private final Semaphore changes = new Semaphore(0);
  private final Thread thread;
  private volatile boolean open = true;

  /** Ids of events after the present batch that the endpoint has accepted as probes. */
  private final Set<String> sentEarly = new HashSet<>();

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
      QueueMessages queue,
      SharedEventReader events,
      EventJson json,
      WebhookClient client,
      WebhookMetrics metrics,
      InstantSource clock,
      Instant start) {
    this.endpoint = endpoint;
    this.states = states;
    this.queue = queue;
    this.events = events;
    this.refused = new RefusedEvents(queue.entries(), clock);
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
  private void takeOver(Instant start)
      throws QueueException, StateChangedException, InterruptedException {
    changes.drainPermits();
    sentEarly.clear();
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
            pauseUntil(
                begin
                    + (endpoint.owner().isPresent() ? ACCOUNT_BATCH_INTERVAL : BATCH_INTERVAL)
                        .toNanos());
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
        history,
        events,
        json,
        endpoint,
        EventCursor.parse(state.getCursor()),
        state.getCursorMillis(),
        lost(state));
  }

  private static Optional<WebhookBatch.Lost> lost(StoredWebhook state) {
    return state.getLostUntilMillis() == 0
        ? Optional.empty()
        : Optional.of(new WebhookBatch.Lost(state.getLostFromMillis(), state.getLostUntilMillis()));
  }

  private static void pauseUntil(long nanos) throws InterruptedException {
    long left = nanos - System.nanoTime();
    if (left > 0) {
      TimeUnit.NANOSECONDS.sleep(left); // Collects events for the next batch.
    }
  }

  private StoredWebhook write(StoredWebhook next)
      throws QueueException, StateChangedException, InterruptedException {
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
    Optional<WebhookBatch.Lost> lost = lost(state);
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

  /**
   * Returns the state while a batch is sent. The failures of a batch that it replaces still count.
   */
  private StoredWebhook sending(StoredWebhook state, WebhookBatch batch) {
    return state.toBuilder()
        .clearDisabledUrl()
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
        .ifPresent(lost -> {
          LOG.warn(
              "events deleted before a webhook received them webhook={} from={} until={}",
              endpoint.name(),
              Instant.ofEpochMilli(lost.fromMillis()),
              Instant.ofEpochMilli(lost.untilMillis()));
          if (endpoint.format() == WebhookConfig.Format.STANDARD) {
            entries.addFirst(RequestFormat.gap(lost.fromMillis(), lost.untilMillis()));
          }
        });
    List<RequestFormat.Entry> waiting = new ArrayList<>(entries);
    waiting.removeIf(entry -> sentEarly.remove(entry.id()));
    // Other events need another id, because the endpoint can have stored the id of a refused
    // request.
    String id = waiting.size() == entries.size() ? sending.getBatchId() : partId(waiting);
    Delivery delivery = new Delivery(batch);
    StoredWebhook state = sending;
    while (!waiting.isEmpty()) {
      awaitChange(state.getNextMillis());
      skipIfTooOld(state, batch);
      Attempt attempt = attempt(waiting, id);
      waiting = new ArrayList<>(attempt.open());
      Optional<WebhookResponse> failure = attempt.failure();
      int failures = state.getFailures() + 1;
      if (failure.isPresent() && RefusalSearch.isDue(failure.get(), failures)) {
        failure = new RefusalSearch(delivery, failures, waiting, sentEarly).run();
        id = waiting.size() == attempt.open().size() ? id : partId(waiting);
      }
      if (failure.isPresent()) {
        state = failed(state, failure.get());
      }
    }
    if (state.getFailures() > 0) {
      LOG.info("webhook works again webhook={} failures={}", endpoint.name(), state.getFailures());
    }
    metrics.accepted(endpoint, entries.size() - delivery.setAside);
    return received(state, batch);
  }

  /** Returns the id of a request with a part of a batch. */
  private String partId(List<RequestFormat.Entry> part) {
    return RequestFormat.id(endpoint.name() + part.stream().map(RequestFormat.Entry::id).toList());
  }

  /** The endpoint, for the searches of one batch. */
  private final class Delivery implements RefusalSearch.Target {
    private final WebhookBatch batch;
    private int setAside;

    Delivery(WebhookBatch batch) {
      this.batch = batch;
    }

    @Override
    public Optional<WebhookResponse> send(List<RequestFormat.Entry> part)
        throws InterruptedException {
      return attempt(part, partId(part)).failure();
    }

    @Override
    public List<RequestFormat.Entry> following() throws QueueException, InterruptedException {
      List<RequestFormat.Entry> found = new ArrayList<>();
      try (EventBatchReader reader =
          new EventBatchReader(
              queue.history(),
              events,
              json,
              endpoint,
              batch.end(),
              batch.endMillis(),
              Optional.empty())) {
        long bytes = 0;
        WebhookBatch next;
        do {
          next = reader.next(IDLE);
          found.addAll(next.entries());
          bytes += next.entries().stream().mapToLong(entry -> entry.body().length).sum();
        } while (next.full() && found.size() < FOLLOWING_MAX && bytes < FOLLOWING_BYTES_MAX);
      }
      return found;
    }

    @Override
    public boolean setAside(RequestFormat.Entry event, WebhookResponse refusal)
        throws QueueException {
      if (!refused.add(endpoint.name(), event, refusal)) {
        return false;
      }
      setAside++;
      LOG.warn(
          "event set aside, because a webhook refuses it webhook={} event={} status={}",
          endpoint.name(),
          event.id(),
          refusal.status());
      return true;
    }
  }

  /**
   * Moves the endpoint of an account past the events that have waited too long. The next batch
   * reports the gap.
   *
   * @throws StateChangedException if events were skipped
   */
  private void skipIfTooOld(StoredWebhook state, WebhookBatch batch)
      throws QueueException, StateChangedException, InterruptedException {
    if (endpoint.owner().isEmpty() || batch.entries().isEmpty()) {
      return;
    }
    Duration ageMax = endpoint.owner().get().eventAgeMax();
    Instant oldest = clock.instant().minus(ageMax);
    if (batch.startMillis()
        >= oldest.minus(ageMax.dividedBy(AGE_TOLERANCE_DIVISOR)).toEpochMilli()) {
      return;
    }
    EventCursor cursor = EventCursor.parse(state.getCursor());
    EventCursor next = queue.history().lowestAt(oldest);
    if (cursor.hasReached(next)) {
      return; // The time of an acceptance can be older than its log entry.
    }
    var _ =
        write(
            state.toBuilder()
                .setCursor(
                    (cursor.origin().equals(next.origin()) ? cursor.latest(next) : next).toString())
                .setCursorMillis(oldest.toEpochMilli())
                .clearBatchEnd()
                .clearBatchId()
                .setLostFromMillis(
                    batch.lost().map(WebhookBatch.Lost::fromMillis).orElse(batch.startMillis() - 1))
                .setLostUntilMillis(oldest.toEpochMilli())
                .build());
    throw new StateChangedException(endpoint.name());
  }

  /**
   * Result of an attempt to send requests.
   *
   * @param open events that the endpoint has not accepted
   * @param failure one of the failures
   */
  private record Attempt(List<RequestFormat.Entry> open, Optional<WebhookResponse> failure) {}

  private Attempt attempt(List<RequestFormat.Entry> entries, String id)
      throws InterruptedException {
    List<WebhookRequest> requests = RequestFormat.requests(endpoint.format(), entries, id);
    List<WebhookResponse> responses = responses(requests);
    List<RequestFormat.Entry> left = new ArrayList<>();
    Optional<WebhookResponse> failure = Optional.empty();
    for (int i = 0; i < requests.size(); i++) {
      WebhookResponse response = responses.get(i);
      metrics.responded(endpoint, response);
      if (!response.isSuccess()) {
        // A format has one request for all events, or one for each.
        left.addAll(requests.size() == 1 ? entries : List.of(entries.get(i)));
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
    KeyedPermits permits =
        endpoint.owner().isPresent() ? client.extraRequests() : new KeyedPermits(Integer.MAX_VALUE);
    return new ParallelRequests(requests, request -> client.send(endpoint, request))
        .send(permits, endpoint.owner().map(WebhookConfig.Owner::accountId).orElse(""));
  }

  private StoredWebhook failed(StoredWebhook state, WebhookResponse response)
      throws QueueException, StateChangedException, InterruptedException {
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
      Optional<String> owner = endpoint.owner().map(WebhookConfig.Owner::accountId);
      queue.addClusterEvent(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.WEBHOOK_DISABLED)
              .setAccountId(owner.orElse(""))
              .setAccount(owner.map(AccountIds::name).orElse(""))
              .setText(
                  "webhook "
                      + endpoint.name()
                      + " was disabled, because its URL has answered 410 Gone; enable it with: "
                      + (owner.isPresent()
                          ? "POST /v1/webhooks/" + endpoint.name() + "/retry"
                          : ShellCommand.of("mailraft webhook retry %s", endpoint.name())))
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
