package io.mailraft.feedback.webhook;

import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.Webhooks;
import io.mailraft.ingress.http.v1.events.EventJson;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.WebhookPositions;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Senders of events to the endpoints of the cluster document. They run on the node that leads the
 * control group.
 */
public final class WebhookSenders implements KeyValueTable.Listener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookSenders.class);
  private static final Duration REVIEW_INTERVAL = Duration.ofMillis(500);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
  private static final int REVIEWS_PER_CLEANUP = 7200;

  private final Queue queue;
  private final WebhookClient client;
  private final InstantSource clock;
  private final EventJson json;
  private final WebhookMetrics metrics;
  private final Map<String, WebhookSender> senders = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("webhooks").factory());
  private Webhooks known = Webhooks.NONE;
  private int reviews;

  /**
   * @param clock wall clock, for the times of attempts
   */
  public WebhookSenders(
      Queue queue, WebhookClient client, InstantSource clock, MeterRegistry metrics) {
    this.queue = queue;
    this.client = client;
    this.clock = clock;
    this.json = new EventJson(queue::cluster);
    this.metrics = new WebhookMetrics(metrics, this::lagSeconds);
  }

  /** Starts to follow the cluster document and the leadership. The node must have joined. */
  public void start() {
    queue.entries().onChange(WebhookPositions.NAMESPACE, this);
    var _ =
        timer.scheduleWithFixedDelay(
            this::review, 0, REVIEW_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void review() {
    try {
      Webhooks configured =
          queue
              .assignment()
              // An unknown key can be a filter.
              .filter(assignment -> assignment.notUnderstood().isEmpty())
              .map(assignment -> assignment.settings().webhooks())
              .orElse(Webhooks.NONE);
      if (!configured.equals(known)) {
        metrics.names(configured.endpoints().keySet());
        known = configured;
      }
      run(queue.entries().leading() ? configured.endpoints() : Map.of());
      if (++reviews % REVIEWS_PER_CLEANUP == 0 && queue.entries().leading()) {
        new WebhookStates(queue.entries())
            .deleteExcept(configured.endpoints().keySet(), clock.millis());
      }
    } catch (QueueException e) {
      LOG.debug("old webhook states not deleted, retrying", e);
    } catch (RuntimeException e) {
      LOG.error("webhooks not started, retrying", e);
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
    ended.forEach(
        (name, sender) -> {
          sender.end(deadline);
          senders.remove(name);
        });
    for (WebhookConfig endpoint : endpoints.values()) {
      if (!senders.containsKey(endpoint.name())) {
        WebhookSender sender =
            new WebhookSender(
                endpoint,
                new WebhookStates(queue.entries()),
                queue,
                json,
                client,
                metrics,
                clock,
                Instant.ofEpochMilli(queue.documents().present().stampMillis()));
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
    keys.forEach(
        key -> {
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
    timer.shutdownNow();
    senders.values().forEach(WebhookSender::stop);
  }

  /**
   * Stops all senders. Requests in progress have a moment to finish. Call before this node gives up
   * the leadership, so that the next leader repeats nothing.
   */
  @Override
  public void close() {
    stop();
    try {
      var _ = timer.awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    run(Map.of());
    client.close();
  }
}
