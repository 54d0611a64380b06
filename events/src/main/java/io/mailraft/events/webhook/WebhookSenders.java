package io.mailraft.events.webhook;

import com.google.common.collect.Sets;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.Webhooks;
import io.mailraft.events.format.EventJson;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.WebhookPositions;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Senders of events to the endpoints of the cluster document and of accounts. They run on the node
 * that leads the control group.
 */
public final class WebhookSenders implements KeyValueTable.Listener, AutoCloseable {
  private static final Duration REVIEW_INTERVAL = Duration.ofMillis(500);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

  private final QueueMessages queue;
  private final WebhookClient client;
  private final InstantSource clock;
  private final EventJson json;
  private final WebhookMetrics metrics;
  private final Map<String, WebhookSender> senders = new ConcurrentHashMap<>();
  private final AccountWebhooks ofAccounts;

  /**
   * Each kind of endpoint has its own limit of writes, so that accounts do not delay the operator.
   */
  private final WebhookStates documentStates;

  private final WebhookStates accountStates;

  /** Runs while there are senders. */
  private Optional<SharedEventReader> events = Optional.empty();

  /**
   * @param clock wall clock, for the times of attempts
   */
  public WebhookSenders(
      QueueMessages queue,
      AccountWebhooks ofAccounts,
      WebhookClient client,
      InstantSource clock,
      MeterRegistry metrics) {
    this.ofAccounts = ofAccounts;
    this.documentStates = new WebhookStates(queue.entries());
    this.accountStates = new WebhookStates(queue.entries());
    this.queue = queue;
    this.client = client;
    this.clock = clock;
    this.json = new EventJson(queue::cluster);
    this.metrics = new WebhookMetrics(metrics, this::lagSeconds);
  }

  /** Starts to follow the cluster document and the leadership. The node must have joined. */
  public void start(PeriodicTasks tasks) {
    queue.entries().onChange(WebhookPositions.NAMESPACE, this);
    tasks.every("webhook-senders", REVIEW_INTERVAL, this::review);
    tasks.every("webhook-cleanup", CLEANUP_INTERVAL, CLEANUP_INTERVAL, this::deleteOldStates);
  }

  private Webhooks configured() {
    return queue
        .assignment()
        // An unknown key can be a filter.
        .filter(assignment -> assignment.notUnderstood().isEmpty())
        .map(assignment -> assignment.settings().webhooks())
        .orElse(Webhooks.NONE);
  }

  private void review() {
    ofAccounts.refresh();
    Map<String, WebhookConfig> endpoints = new LinkedHashMap<>(configured().endpoints());
    // Without a document that this node understands, the limits of accounts are unknown.
    if (queue.entries().leading()
        && queue
            .assignment()
            .filter(assignment -> assignment.notUnderstood().isEmpty())
            .isPresent()) {
      ofAccounts.all().forEach(endpoint -> endpoints.put(endpoint.name(), endpoint));
    }
    metrics.endpoints(endpoints.values());
    run(queue.entries().leading() ? endpoints : Map.of());
  }

  private void deleteOldStates() throws QueueException {
    if (queue.entries().leading()) {
      ofAccounts.deleteOrphans();
      new RefusedEvents(queue.entries(), clock).deleteExpired();
      documentStates.deleteExcept(
          () -> {
            ofAccounts.refresh();
            return Sets.union(configured().endpoints().keySet(), ofAccounts.ids());
          },
          clock.millis());
    }
  }

  /** Starts and stops senders, so that exactly those of these endpoints run. */
  private void run(Map<String, WebhookConfig> endpoints) {
    Map<String, WebhookSender> ended = new HashMap<>(senders);
    ended
        .values()
        .removeIf(sender -> sender.endpoint().equals(endpoints.get(sender.endpoint().name())));
    ended.values().forEach(WebhookSender::stop);
    // One deadline for all, because endpoints that hang must not delay a stop or other endpoints.
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    ended.forEach((name, sender) -> {
      sender.end(deadline);
      senders.remove(name);
    });
    if (endpoints.isEmpty()) {
      events.ifPresent(SharedEventReader::close);
      events = Optional.empty();
    } else if (events.isEmpty()) {
      events =
          Optional.of(
              new SharedEventReader(
                  queue.history(), clock, metrics::read, HeapShare.WEBHOOK_EVENTS.limit()));
      events.get().start();
    }
    for (WebhookConfig endpoint : endpoints.values()) {
      if (!senders.containsKey(endpoint.name())) {
        WebhookSender sender =
            new WebhookSender(
                endpoint,
                endpoint.owner().isPresent() ? accountStates : documentStates,
                queue,
                events.orElseThrow(),
                json,
                client,
                metrics,
                clock,
                Instant.ofEpochMilli(
                    endpoint
                        .owner()
                        .map(WebhookConfig.Owner::createdMillis)
                        .orElseGet(() -> queue.documents().present().stampMillis())));
        senders.put(endpoint.name(), sender);
        sender.start(ended.containsKey(endpoint.name()));
      }
    }
  }

  private double lagSeconds(String name) {
    return queue
        .entries()
        .value(WebhookPositions.NAMESPACE, name)
        .map(state -> lag(state, clock.millis()).toMillis() / 1000.0)
        .orElse(0.0);
  }

  /** Returns the age of the oldest event that an endpoint has not accepted; 0 if there is none. */
  static Duration lag(StoredWebhook state, long nowMillis) {
    return state.getBatchMillis() == 0
        ? Duration.ZERO
        : Duration.ofMillis(Math.max(0, nowMillis - state.getBatchMillis()));
  }

  @Override
  public void onChange(List<String> keys) {
    keys.forEach(key -> {
      WebhookSender sender = senders.get(key);
      if (sender != null) {
        sender.onChange();
      }
    });
  }

  @Override
  public void onReplaced() {
    senders.values().forEach(WebhookSender::onChange);
  }

  /** Starts to stop all senders. Does not wait. */
  public void stop() {
    senders.values().forEach(WebhookSender::stop);
  }

  /**
   * Stops all senders. Requests in progress have a moment to finish. Call before this node gives up
   * the leadership, so that the next leader repeats nothing. Close the periodic tasks first.
   */
  @Override
  public void close() {
    run(Map.of());
    client.close();
  }
}
